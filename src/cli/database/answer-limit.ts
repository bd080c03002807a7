import type { Driver, DriverConnection } from "../../store/drivers/driver.ts";
import { race } from "../../util/within.ts";
import { ignore } from "../../errors.ts";

/** The driver, but it closes a connection whose statement has no answer after `answerMs`. It serves for pools without a limit of their own. */
export const withAnswerLimit = (driver: Driver, answerMs: number): Driver => ({
  ...driver,
  connect: async (timeoutMs) => limited(await driver.connect(timeoutMs), answerMs),
});

function limited(connection: DriverConnection, answerMs: number): DriverConnection {
  const query: DriverConnection["query"] = <Row>(...sent: Parameters<DriverConnection["query"]>) => {
    const answer = connection.query<Row>(...sent);
    const giveUp = (): void => connection.discard(new Error(`no answer came in ${answerMs} ms`));
    race<unknown>(answer, { ms: answerMs, ref: true }, giveUp).catch(ignore);
    return answer;
  };
  return { ...connection, query };
}
