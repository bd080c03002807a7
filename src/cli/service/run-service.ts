import type { Consumer } from "../../consumer/define-consumer.ts";
import type { Io } from "../io.ts";

/** Runs all that a consumer declares, until a signal stops it. */
export async function runService(io: Io, consumer: Consumer, drainMs: number | undefined): Promise<void> {
  const { port, finished } = await consumer.start({ drainMs });
  io.say(`${consumer.name} is running${port === undefined ? "" : ` on port ${port}`}. Ctrl-C stops it.`);
  await finished;
  io.say("Stopped.");
}
