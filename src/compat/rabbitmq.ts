import type { QueueFacts as CurrentFacts } from "../brokers/rabbitmq/queue-facts.ts";
import type { RabbitmqOptions as CurrentOptions } from "../brokers/rabbitmq/rabbitmq-options.ts";
import * as current from "../brokers/rabbitmq/source.ts";
import { amqplibOf, managementOf, type Management, type RabbitmqClient } from "./clients/rabbitmq-access.ts";
import { withFormat, type WithNames } from "./named-formats.ts";
import { adapt, callback, milliseconds, obsolete, random, whole, type OptionsOf } from "./old-options.ts";

const rules = {
  /** @deprecated */
  priority: (value: number, name: string): object => ({
    arguments: whole(-(2 ** 31), 2 ** 31 - 1, "x-priority")(value, name),
  }),
  /** @deprecated */
  maxHeld: obsolete<number>("failed messages wait in the database"),
  /** @deprecated */
  missingQueueTimeoutMs: whole(0, 86_400_000, "missingQueueMs"),
  /** @deprecated */
  answerTimeoutMs: milliseconds(),
  /** @deprecated */
  reconnectDelayMs: whole(0, 86_400_000, "delayMs"),
  /** @deprecated */
  maxReconnectDelayMs: whole(0, 86_400_000, "maxDelayMs"),
  /** @deprecated */
  now: callback(),
  /** @deprecated */
  random,
};

const ofFacts = {
  /** @deprecated */
  version: obsolete<string>(
    "the broker tells its version. With rabbitmq-client, give queueFacts.deliveryLimit",
  ),
};

/** What you know about a queue, if the source cannot ask the management API. */
export interface QueueFacts extends CurrentFacts, OptionsOf<typeof ofFacts> {}

interface Wider {
  readonly client: RabbitmqClient;
  readonly management: Management | undefined;
  readonly queueFacts: QueueFacts | undefined;
}

type Widened<Options> = { [Name in keyof Options]: Name extends keyof Wider ? Wider[Name] : Options[Name] };

/** The options of `rabbitmq`. */
export type RabbitmqOptions = Widened<WithNames<CurrentOptions>> & OptionsOf<typeof rules>;

/** Consumes messages from a RabbitMQ queue, and subscribes again after a lost connection. Throws `invalid-option`. */
export const rabbitmq = (options: RabbitmqOptions): current.RabbitmqSource =>
  current.rabbitmq(
    withFormat<CurrentOptions>({
      ...adapt(options, rules),
      client: amqplibOf(options.client),
      management: managementOf(options.management),
      queueFacts: adapt(options.queueFacts, ofFacts),
    }),
  );
