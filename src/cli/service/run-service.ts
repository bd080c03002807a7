import type { Consumer } from "../../consumer/define-consumer.ts";
import type { Io } from "../io.ts";
import { withoutText } from "../../observe/log.ts";

/** Runs all that a consumer declares, until a signal stops it. */
export async function runService(io: Io, consumer: Consumer, drainMs: number | undefined): Promise<void> {
  const { port, finished } = await consumer.start({ drainMs });
  io.say(`${consumer.name} is running${port === undefined ? "" : ` on port ${port}`}. Ctrl-C stops it.`);
  await finished.catch((error: unknown) => {
    // What a service prints is its log.
    if (io.declared?.definition.payloadKeys === undefined) throw error;
    throw new Error(`${consumer.name} has stopped: ${withoutText(error)}`);
  });
  io.say("Stopped.");
}
