import "./channels.ts";
import * as http from "../brokers/http/destination.ts";
import type { ConfluentModule } from "../brokers/kafka/confluent-shapes.ts";
import * as kafka from "../brokers/kafka/destination.ts";
import type { OutgoingRecord } from "../brokers/kafka/kafka-producer.ts";
import type { KafkajsKafka } from "../brokers/kafka/kafkajs-shapes.ts";
import * as nats from "../brokers/nats/destination.ts";
import type { NatsHeaders } from "../brokers/nats/jetstream.ts";
import type { AmqplibConnection } from "../brokers/rabbitmq/amqplib.ts";
import * as rabbitmq from "../brokers/rabbitmq/destination.ts";
import * as sqs from "../brokers/sqs/destination.ts";
import type { Destinations, IfDeclared } from "../outbox/destinations.ts";
import * as relay from "../relay/create-relay.ts";
import type * as current from "../relay/destination.ts";
import * as inbox from "../relay/inbox-destination.ts";
import { amqplibOf, type RabbitmqClient } from "./clients/rabbitmq-access.ts";
import { adapt, callback, milliseconds, notBoth, random, whole, type OptionsOf } from "./old-options.ts";

interface OldDelivery {
  /** @deprecated Use `retry.maxAttempts`. */
  readonly maxAttempts?: number | undefined;
  /** @deprecated Use `retry.delayMs`. */
  readonly retryDelayMs?: number | undefined;
  /** @deprecated Use `retry.maxDelayMs`. */
  readonly maxRetryDelayMs?: number | undefined;
  /** @deprecated A destination is paused after five failures in a row. */
  readonly pauseAfter?: number | undefined;
}

/** How effects are sent to a destination. */
export interface DeliveryOptions extends current.DeliveryOptions, OldDelivery {}

/** Where a relay sends effects. It has `deliver` or `deliverBatch`. */
export interface Destination<Json = unknown> extends current.Destination<Json>, OldDelivery {}

type DestinationOf<Json> = Destination<Json> | current.DeliverFunction<Json>;

function delivery<Options extends DeliveryOptions>(options: Options): Options {
  const { maxAttempts, retryDelayMs, maxRetryDelayMs, ...rest } = Object(options) as Options;
  const old = { maxAttempts, delayMs: retryDelayMs, maxDelayMs: maxRetryDelayMs };
  const retries = (maxAttempts ?? retryDelayMs ?? maxRetryDelayMs) !== undefined;
  const moved = retries ? { ...rest, retry: { ...old, ...options.retry } } : options;
  return adapt(moved as Options, { pauseAfter: whole(1, 1_000_000) });
}

function ownDestination(given: Destination | current.DeliverFunction): Destination | current.DeliverFunction {
  if (typeof given === "function") return given;
  const adapted = delivery(given);
  if (adapted === given) return given;
  // It may be an instance of a class, whose methods and getters a copy lacks.
  return new Proxy(adapted, {
    get(target, name): unknown {
      const value: unknown = Reflect.get(Object.hasOwn(target, name) ? target : given, name);
      return typeof value === "function" ? value.bind(given) : value;
    },
  });
}

const rules = {
  /** @deprecated */
  pollIntervalMs: milliseconds("pollMs"),
  /** @deprecated */
  random,
};

/** The options of `createRelay`. */
export interface RelayOptions extends Omit<relay.RelayOptions, "destinations">, OptionsOf<typeof rules> {
  /** Where effects go, by name. Effects for other names wait for a relay that has them. */
  readonly destinations: IfDeclared<
    { readonly [Name in keyof Destinations]?: DestinationOf<Destinations[Name]> },
    Readonly<Record<string, DestinationOf<unknown>>>
  >;
  /** @deprecated Use `workerLeaseMs`. */
  readonly leaseMs?: number | undefined;
}

/** Makes a relay. Throws `invalid-option` for wrong options. Opens no connection yet. */
export function createRelay(options: RelayOptions): relay.Relay {
  if (!options?.destinations) return relay.createRelay(options);
  const { leaseMs, workerLeaseMs, ...rest } = adapt(options, rules);
  notBoth({ leaseMs, workerLeaseMs });
  const destinations = Object.fromEntries(
    Object.entries(rest.destinations).map(([name, given]) => [name, ownDestination(given)]),
  );
  return relay.createRelay({ ...rest, destinations, workerLeaseMs: workerLeaseMs ?? leaseMs });
}

const ofHttp = {
  /** @deprecated */
  maxRedirects: whole(0, 100),
  /** @deprecated */
  now: callback(),
};

/** The options of `httpDestination`. */
export interface HttpDestinationOptions
  extends http.HttpDestinationOptions, OldDelivery, OptionsOf<typeof ofHttp> {}

/** Sends each effect with one HTTP request, with its id as `Idempotency-Key`. A status of 2xx confirms it. Throws `invalid-option`. */
export const httpDestination = (options: HttpDestinationOptions): Destination =>
  http.httpDestination(adapt(delivery(options), ofHttp));

const ofInbox = {
  /** @deprecated */
  claimLockTimeoutMs: milliseconds("lockTimeoutMs"),
};

/** The options of `inboxDestination`. */
export interface InboxDestinationOptions
  extends inbox.InboxDestinationOptions, OldDelivery, OptionsOf<typeof ofInbox> {}

/** Stores effects as messages of another inbox. Throws `invalid-option`. */
export const inboxDestination = (options: InboxDestinationOptions): Destination =>
  inbox.inboxDestination(adapt(delivery(options), ofInbox));

const ofKafka = {
  /** @deprecated */
  maxRequestBytes: whole(1, 2 ** 31),
  /** @deprecated */
  connectTimeoutMs: milliseconds(),
};

/** The options of `kafkaDestination`. */
export interface KafkaDestinationOptions
  extends kafka.KafkaDestinationOptions, OldDelivery, OptionsOf<typeof ofKafka> {}

/** Sends effects to Kafka in batches, as CloudEvents. All replicas in sync confirm them. Throws `invalid-option`. */
export const kafkaDestination = (options: KafkaDestinationOptions): Destination =>
  kafka.kafkaDestination(adapt(delivery(options), ofKafka));

const ofNats = {
  /** @deprecated */
  answerTimeoutMs: milliseconds(),
};

/** The options of `natsDestination`. */
export interface NatsDestinationOptions<Headers extends NatsHeaders = NatsHeaders>
  extends nats.NatsDestinationOptions<Headers>, OldDelivery, OptionsOf<typeof ofNats> {}

/** Publishes effects to a JetStream stream, as CloudEvents. Throws `invalid-option`. */
export const natsDestination = <Headers extends NatsHeaders = NatsHeaders>(
  options: NatsDestinationOptions<Headers> | nats.NatsConnectingOptions<Headers>,
): Destination => nats.natsDestination(adapt(delivery(options as NatsDestinationOptions<Headers>), ofNats));

const ofRabbitmq = {
  /** @deprecated */
  connectTimeoutMs: milliseconds(),
};

/** The options of `rabbitmqDestination`. */
export interface RabbitmqDestinationOptions
  extends Omit<rabbitmq.RabbitmqDestinationOptions, "client">, OldDelivery, OptionsOf<typeof ofRabbitmq> {
  /** A function that connects: `() => amqplib.connect(url)`. */
  readonly client: RabbitmqClient;
}

/** Publishes effects to RabbitMQ, and waits for its confirmation. Throws `invalid-option`. */
export const rabbitmqDestination = (options: RabbitmqDestinationOptions): Destination =>
  rabbitmq.rabbitmqDestination({
    ...adapt(delivery(options), ofRabbitmq),
    client: amqplibOf(options.client),
  });

const ofSqs = {
  /** @deprecated */
  requests: whole(1, 1_000),
  /** @deprecated */
  maxRequestBytes: whole(1, 1_048_576, "requestBytes"),
};

/** The options of `sqsDestination`. */
export interface SqsDestinationOptions
  extends sqs.SqsDestinationOptions, OldDelivery, OptionsOf<typeof ofSqs> {}

/** Sends effects to an SQS queue as CloudEvents, up to ten with one request. Throws `invalid-option`. */
export const sqsDestination = (options: SqsDestinationOptions): Destination =>
  sqs.sqsDestination(adapt(delivery(options), ofSqs));

/** @deprecated Use `RabbitmqClient`. */
export type RabbitmqPublishClient = RabbitmqClient;
/** @deprecated Use `AmqplibConnection`. */
export type AmqplibPublishConnection = AmqplibConnection;
/** @deprecated Use `ConfluentModule`. */
export type ConfluentProducerModule = ConfluentModule;
/** @deprecated Use `KafkajsKafka`. */
export type KafkajsProducerKafka = KafkajsKafka;
/** @deprecated Use `OutgoingRecord`. */
export type KafkaRecord = OutgoingRecord;
