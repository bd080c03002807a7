import { ignore } from "../../errors.ts";
import { errorToLog } from "../../message/error-text.ts";
import { refuseOption } from "../../util/options/refuse-option.ts";
import {
  call,
  type Callback,
  type ConfluentConfig,
  type ConfluentError,
  type ConfluentModule,
} from "./confluent-shapes.ts";
import { checkConfig } from "./kafka-options.ts";
import { failureOf, type KafkaProducer, type OutgoingRecord, type SendFailure } from "./kafka-producer.ts";

interface Producer {
  on(event: string, listener: (...args: never[]) => void): unknown;
  connect(options: { readonly timeout: number }, done: Callback): unknown;
  disconnect(timeoutMs: number, done: () => void): unknown;
  setPollInBackground(set: boolean): void;
  produce(
    topic: string,
    partition: null,
    value: Buffer | null,
    key: Buffer | null,
    timestamp: null,
    opaque: Slot,
    headers: readonly object[],
  ): unknown;
}

/** Called with the answer for a record. */
type Slot = (failure: SendFailure | undefined) => void;

interface Session {
  readonly producer: Producer;
  /** Records without an answer. */
  readonly open: Set<Slot>;
}

const connectTimeoutMs = 10_000;
const flushMs = 5_000;
const fatalCode = -150;
/** Settings of librdkafka that the destination needs for itself. */
const reserved = ["enable.idempotence", "acks", "request.required.acks", "dr_cb", "dr_msg_cb"];

/**
 * Uses `@confluentinc/kafka-javascript`, with idempotence. `config` is the configuration of librdkafka. Its defaults here:
 * `linger.ms` 5, `message.timeout.ms` 20,000, `topic.metadata.propagation.max.ms` 5,000 and `partitioner` `murmur2_random`,
 * as in other clients. Throws `invalid-option`.
 *
 * Set `message.max.bytes` no higher than the topic accepts. If only the broker finds a record too large, later ones of its
 * key may overtake it.
 */
export function confluentProducer(module: ConfluentModule, config: ConfluentConfig): KafkaProducer {
  if (typeof module?.Producer !== "function") {
    refuseOption("confluentProducer: module must be what @confluentinc/kafka-javascript exports", module);
  }
  checkConfig("confluentProducer", config, reserved);
  let current: Promise<Session> | undefined;

  function forget(session: Promise<Session>): void {
    if (current === session) current = undefined;
  }

  return {
    name: "confluent",
    async connect() {
      if (current === undefined) {
        const starting = start(module, config, () => forget(starting));
        starting.catch(() => forget(starting));
        current = starting;
      }
      await current;
    },
    async send(records) {
      const session = await current?.catch(ignore);
      if (!session) return records.map(() => closed);
      const stuck = new Set<string>();
      return Promise.all(
        records.map((record) => {
          const key = record.key?.toString("latin1");
          if (key !== undefined && stuck.has(key)) return Promise.resolve(behind);
          const answer = produce(session, record);
          if (key !== undefined && !(answer instanceof Promise)) stuck.add(key);
          return Promise.resolve(answer);
        }),
      );
    },
    async close() {
      const last = current;
      current = undefined;
      const session = await last?.catch(ignore);
      if (session) await drop(session.producer);
    },
  };
}

/** Connects a producer. `ended` is called after a fatal error, which it cannot recover from. */
async function start(module: ConfluentModule, config: ConfluentConfig, ended: () => void): Promise<Session> {
  const settings = {
    "linger.ms": 5,
    "message.timeout.ms": 20_000,
    "topic.metadata.propagation.max.ms": 5_000,
    partitioner: "murmur2_random",
    ...config,
    "enable.idempotence": true,
    acks: -1,
    dr_cb: true,
  };
  const producer = new module.Producer(settings as never, undefined as never) as Producer;
  const open = new Set<Slot>();
  producer.on("delivery-report", (error: unknown, { opaque: settle }: { readonly opaque?: Slot }) => {
    if (settle === undefined || !open.delete(settle)) return;
    // librdkafka repeats requests, and its report does not say whether it has.
    settle(error === null || error === undefined ? undefined : { ...failureOf(error), mayBeStored: true });
  });
  let lastSaid: unknown;
  producer.on("event.error", (error: ConfluentError) => {
    lastSaid = error;
    if (error.code !== fatalCode && error.isFatal !== true) return;
    ended();
    // First, let the client report the records that were confirmed. The outcome of the others is unknown.
    setImmediate(() => {
      for (const settle of open) settle({ error, kind: "unclear" });
      open.clear();
      void drop(producer);
    });
  });
  try {
    await call((done) => producer.connect({ timeout: connectTimeoutMs }, done));
  } catch (error) {
    void drop(producer);
    throw new Error(`No Kafka broker can be used: ${errorToLog(lastSaid ?? error)}`, { cause: error });
  }
  producer.setPollInBackground(true);
  return { producer, open };
}

/** Returns a failure if the client refuses the record, or a promise of the answer. */
function produce(
  { producer, open }: Session,
  { topic, value, key, headers }: OutgoingRecord,
): SendFailure | Promise<SendFailure | undefined> {
  const { promise: answer, resolve: settle } = Promise.withResolvers<SendFailure | undefined>();
  open.add(settle);
  try {
    const list = Object.entries(headers).map(([name, text]) => ({ [name]: Buffer.from(text) }));
    producer.produce(topic, null, value, key, null, settle, list);
    return answer;
  } catch (error) {
    open.delete(settle);
    const failure = failureOf(error);
    return failure.kind === "unclear" ? { error, kind: "not-sent" } : failure;
  }
}

const closed: SendFailure = { error: new Error("The producer is closed."), kind: "not-sent" };
const behind: SendFailure = {
  error: new Error("An earlier record with its key was not sent."),
  kind: "behind",
};

const drop = (producer: Producer): Promise<void> =>
  new Promise<void>((resolve) => producer.disconnect(flushMs, resolve)).catch(ignore);
