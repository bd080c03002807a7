import type { Format } from "../../message/formats/format.ts";
import { sourceFormat, type SourceIdentity } from "../../message/formats/formats.ts";
import { refuseOption } from "../../message/refuse-option.ts";
import { wholeNumber } from "../../options/whole-number.ts";
import { checkKeyOption, type KeyOption } from "../message-key.ts";
import type { RabbitmqClient } from "./amqplib.ts";
import type { AmqpMessage } from "./incoming-message.ts";
import { checkClient } from "./connection.ts";
import { checkManagement, type Management } from "./management.ts";
import type { QueueFacts } from "./queue-facts.ts";
import { tuned } from "../../util/tuning.ts";
import { checkNames } from "../../options/known-options.ts";

/** With `producer`, the id of a message is its property `message_id`. Any other way to find the id is an `identity`. */
export type RabbitmqOptions = SourceIdentity & {
  /**
   * Connects with `amqplib`: `() => connect(url)`. Set credentials, TLS and heartbeat there. The source closes the
   * connection when it ends.
   */
  readonly client: RabbitmqClient;
  /** An existing classic or quorum queue. The source does not declare, bind or change anything. */
  readonly queue: string;
  /** The tenant of all messages. Default: none. */
  readonly tenant?: string | undefined;
  /**
   * Messages with the same key are handled in order: `"routing-key"`, a header, or a function. Prefer the format's
   * `keyHeader` or `keyPath`, because replays and the test kit go by the format. Default: the key that the format finds.
   */
  readonly key?: KeyOption<"routing-key", AmqpMessage> | undefined;
  /**
   * How many unacknowledged messages the broker may send ahead. Set a small number when several consumers share slow
   * messages. Default: adapts to the size and speed of messages.
   */
  readonly prefetch?: number | undefined;
  /** The management API, to check at the start whether the broker would drop messages. Default: not checked. */
  readonly management?: Management | undefined;
  /** What you know about the queue. It takes precedence over what the management API says. */
  readonly queueFacts?: QueueFacts | undefined;
};

/** Times that only tests change. */
export interface RabbitmqTiming {
  /** How long an answer from the broker may take, in milliseconds. */
  readonly answerTimeoutMs: number;
  /** How long an existing queue may be missing before the source fails, in milliseconds. */
  readonly missingQueueMs: number;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
}

/** The checked options, with defaults. */
export type RabbitmqSettings = RabbitmqOptions &
  RabbitmqTiming & {
    readonly format: Format;
    readonly queueFacts: QueueFacts;
    /** How long to wait for answers while the source ends, in milliseconds. */
    readonly goodbyeMs: number;
  };

const usualTiming: RabbitmqTiming = {
  answerTimeoutMs: 30_000,
  missingQueueMs: 60_000,
  now: () => performance.now(),
};

const longestGoodbyeMs = 5_000;

/** Checks the options. Throws `invalid-option`. */
export function rabbitmqSettings(options: RabbitmqOptions): RabbitmqSettings {
  const { client, queue, key, prefetch, management, queueFacts = {} } = options;
  checkClient(client);
  if (typeof queue !== "string" || queue === "" || Buffer.byteLength(queue) > 255) {
    refuseOption("queue must be a name of 1 to 255 bytes", queue);
  }
  checkKeyOption(key, "routing-key");
  if (prefetch !== undefined) wholeNumber("prefetch", prefetch, 1, 1, 65_535);
  if (management !== undefined) checkManagement(management);
  checkNames("queueFacts.", queueFacts, {
    type: true,
    deliveryLimit: true,
    deadLetterExchange: true,
    acknowledgementTimeoutMs: true,
    singleActiveConsumer: true,
    expires: true,
  });
  const { acknowledgementTimeoutMs: timeoutMs } = queueFacts;
  wholeNumber("queueFacts.acknowledgementTimeoutMs", timeoutMs, 1, 1, Number.MAX_SAFE_INTEGER);
  const times = tuned(options, usualTiming);
  const goodbyeMs = Math.min(times.answerTimeoutMs, longestGoodbyeMs);
  return { ...options, ...times, goodbyeMs, queueFacts, format: sourceFormat("rabbitmq", options) };
}
