import type { Format } from "../../message/formats/format.ts";
import { toFormat } from "../../message/formats/formats.ts";
import { aKeyOption, type KeyOption } from "../message-key.ts";
import type { RabbitmqClient } from "./amqplib.ts";
import type { AmqpMessage } from "./incoming-message.ts";
import { checkClient } from "./connection.ts";
import { aManagement, type Management } from "./management.ts";
import type { QueueFacts } from "./queue-facts.ts";
import { tuned } from "../../util/tuning.ts";
import {
  aFlag,
  anObjectWith,
  anyOf,
  anything,
  aText,
  aWholeNumber,
  checkOptions,
  mustBe,
  required,
  type OptionRules,
} from "../../util/options/option-rules.ts";
import { routeRules, type RouteOptions } from "../source-rules.ts";

/** The options of `rabbitmq`. */
export interface RabbitmqOptions extends RouteOptions {
  /**
   * Connects with `amqplib`: `() => connect(url)`. Set credentials, TLS and heartbeat there. The source closes the
   * connection when it ends.
   */
  readonly client: RabbitmqClient;
  /** An existing classic or quorum queue. The source does not declare, bind or change anything. */
  readonly queue: string;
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
  /** The management API, to check at the start whether the broker would drop messages. A quorum queue of RabbitMQ 4 needs this or `queueFacts`. */
  readonly management?: Management | undefined;
  /** What you know about the queue. It counts only where neither the broker nor the management API tells it. */
  readonly queueFacts?: QueueFacts | undefined;
  /** Whether to read a queue that may drop messages at its delivery limit. Default false: the source refuses to start. */
  readonly allowDrops?: boolean | undefined;
}

/** Times that only tests change. */
export interface RabbitmqTiming {
  /** How long an answer from the broker may take, in milliseconds. */
  readonly answerTimeoutMs: number;
  /** How long an existing queue may be missing before the source fails, in milliseconds. */
  readonly missingQueueMs: number;
  /** How long the management API may take to report a new queue or policy, in milliseconds. By default, it collects every 5 seconds. */
  readonly statisticsMs: number;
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
  // Less than the 10 seconds for which a service waits, so that an unsafe queue ends its start.
  statisticsMs: 8_000,
  now: () => performance.now(),
};

const longestGoodbyeMs = 5_000;

const rules: OptionRules<RabbitmqOptions> = {
  ...routeRules,
  client: anything,
  queue: required(
    mustBe(
      "a name of 1 to 255 bytes",
      (value) => typeof value === "string" && value !== "" && Buffer.byteLength(value) <= 255,
    ),
  ),
  key: aKeyOption("routing-key"),
  prefetch: aWholeNumber(1, 65_535),
  management: aManagement,
  allowDrops: aFlag,
  queueFacts: anObjectWith<QueueFacts>({
    type: anyOf("classic", "quorum", "stream"),
    deliveryLimit: mustBe(
      'a whole number or "unlimited"',
      (value) => value === "unlimited" || Number.isInteger(value),
    ),
    deadLetterExchange: aText,
    acknowledgementTimeoutMs: aWholeNumber(1, Number.MAX_SAFE_INTEGER),
    singleActiveConsumer: aFlag,
    expires: aFlag,
  }),
};

/** Checks the options. Throws `invalid-option`. */
export function rabbitmqSettings(options: RabbitmqOptions): RabbitmqSettings {
  checkOptions("rabbitmq: ", options, rules);
  const { client, queueFacts = {} } = options;
  checkClient(client);
  const times = tuned(options, usualTiming);
  const goodbyeMs = Math.min(times.answerTimeoutMs, longestGoodbyeMs);
  return { ...options, ...times, goodbyeMs, queueFacts, format: toFormat(options.identity) };
}
