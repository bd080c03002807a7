import type { Driver, DriverConnection } from "../../store/drivers/driver.ts";

/** The driver, but it closes a connection whose statement has no answer after `answerMs`. It serves for pools without a limit of their own. */
export const withAnswerLimit = (driver: Driver, answerMs: number): Driver => ({
  ...driver,
  connect: async (timeoutMs) => limited(await driver.connect(timeoutMs), answerMs),
});

function limited(connection: DriverConnection, answerMs: number): DriverConnection {
  const query: DriverConnection["query"] = <Row>(...sent: Parameters<DriverConnection["query"]>) => {
    const answer = connection.query<Row>(...sent);
    const timer = setTimeout(
      () => connection.discard(new Error(`no answer came in ${answerMs} ms`)),
      answerMs,
    );
    const stop = (): void => clearTimeout(timer);
    answer.then(stop, stop);
    return answer;
  };
  return { ...connection, query };
}
