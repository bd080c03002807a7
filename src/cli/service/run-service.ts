import type { Consumer } from "../../consumer/define-consumer.ts";
import type { Io } from "../io.ts";
import { withoutText } from "../../observe/log.ts";
import type { StartOptions } from "../../consumer/start-consumer.ts";

/** Runs all that a consumer declares, until a signal stops it. */
export async function runService(
  io: Io,
  consumer: Consumer,
  { drainMs, host }: Pick<StartOptions, "drainMs" | "host">,
): Promise<void> {
  io.status("");
  const { port, finished } = await consumer.start({ drainMs, host });
  if (host !== undefined && port === undefined)
    io.say("warning: --host is ignored, because no route has a webhook and PORT is not set.");
  const ofHost = host === undefined ? "" : ` of ${host}`;
  io.say(
    `${consumer.name} is running${port === undefined ? "" : ` on port ${port}${ofHost}`}. Ctrl-C stops it.`,
  );
  await finished.catch((error: unknown) => {
    // What a service prints is its log.
    if (io.declared?.definition.payloadKeys === undefined) throw error;
    throw new Error(`${consumer.name} has stopped: ${withoutText(error)}`);
  });
  io.say("Stopped.");
}
