import { InboxError, invalidOption } from "../../errors.ts";
import type { Intake } from "../../inbox/source.ts";
import type { NatsConsumerInfo } from "./jetstream.ts";
import { ackWaitsMs } from "./kept.ts";
import type { NatsSettings } from "./nats-options.ts";

/** Throws `source-failed` if the source cannot work with the consumer, and `invalid-option` if the consumer may lose messages. */
export async function checkConsumer({ config }: NatsConsumerInfo, settings: NatsSettings): Promise<void> {
  const { ack_policy, deliver_subject, max_expires = 0 } = config;
  if (ack_policy !== "explicit") {
    const text = `The consumer's ack_policy is ${ack_policy ?? "unknown"}. It must be explicit, so that each message is acknowledged.`;
    throw new InboxError("source-failed", text);
  }
  if (deliver_subject) {
    throw new InboxError("source-failed", "This is a push consumer. The source needs a pull consumer.");
  }
  if (max_expires > 0 && max_expires < 1e9) {
    throw new InboxError(
      "source-failed",
      "The consumer's max_expires is below 1 second, the client's shortest pull. Raise it.",
    );
  }
  const loss = settings.allowDrops === true ? undefined : await lossOf(config, settings);
  if (loss !== undefined)
    throw invalidOption(
      `The consumer ${settings.consumer} of ${settings.stream} may lose messages. ${loss} To accept the loss, add this to the source: allowDrops: true.`,
    );
}

/** With these values of `deliver_policy`, a new consumer skips what the stream already has. */
const skipping = ["new", "last", "last_per_subject"];

/** Says how the consumer can lose messages, and what to change. */
async function lossOf(
  config: NatsConsumerInfo["config"],
  settings: NatsSettings,
): Promise<string | undefined> {
  const {
    max_deliver = -1,
    headers_only,
    inactive_threshold = 0,
    mem_storage,
    deliver_policy = "all",
  } = config;
  if (max_deliver > 0)
    return (
      `With max_deliver: ${max_deliver}, the server gives up on a message after so many deliveries, and each pause or restart counts as one, even ` +
      "if no handler has seen the message. Set max_deliver: -1. The inbox counts attempts itself, and keeps failed messages."
    );
  if (headers_only === true)
    return "With headers_only, the server leaves out each message's body. Turn that setting off.";
  if (inactive_threshold === 0 && mem_storage !== true) return undefined;
  const deleted = `The server deletes it ${inactive_threshold > 0 ? "when no process has run for its inactive_threshold" : "at a restart, because of mem_storage"}.`;
  const advice = "Use a durable consumer without inactive_threshold and mem_storage.";
  if (skipping.includes(deliver_policy))
    return `${deleted} With deliver_policy: "${deliver_policy}", its replacement skips the messages that wait. ${advice}`;
  if ((await retentionOf(settings)) !== "interest") return undefined;
  return `${deleted} A stream with retention: "interest" then drops its messages. ${advice}`;
}

/** `undefined`: this user may not ask. `reportKept` warns of that. */
async function retentionOf({ jetstream, stream }: NatsSettings): Promise<string | undefined> {
  try {
    const manager = await jetstream.jetstreamManager?.(false);
    return (await manager?.streams.info(stream))?.config.retention;
  } catch {
    return undefined;
  }
}

/** Warns of settings of the consumer that cause needless duplicates. */
export function warnOfConsumer(info: NatsConsumerInfo, { facts: { extendEveryMs }, warn }: Intake): void {
  const waitMs = Math.min(...ackWaitsMs(info));
  if (waitMs < 2 * extendEveryMs) {
    warn(
      `The server waits ${waitMs} ms for an acknowledgement, and messages in flight are extended every ${extendEveryMs} ms, so other ` +
        `consumers may get them too. Raise ack_wait to at least ${3 * extendEveryMs} ms.`,
    );
  }
  if (!info.config.durable_name) {
    warn(
      "The consumer is not durable. If no process uses it for a while, the server deletes it and forgets its acknowledgements.",
    );
  }
}
