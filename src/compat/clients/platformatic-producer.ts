import {
  failureOf as commonFailure,
  type KafkaProducer,
  type SendFailure,
} from "../../brokers/kafka/kafka-producer.ts";
import { answerWithin } from "../../util/within.ts";
import { failuresIn } from "./platformatic-shapes.ts";
import type { PlatformaticConfig, PlatformaticProducerClass } from "./platformatic.ts";

interface Producer {
  send(request: {
    readonly messages: readonly object[];
    readonly acks: -1;
    readonly autocreateTopics: boolean;
  }): Promise<unknown>;
  metadata(options: {
    readonly topics: readonly string[];
    readonly autocreateTopics: boolean;
    readonly retries: number;
  }): Promise<unknown>;
  initIdempotentProducer(options: object): Promise<unknown>;
  close(force: boolean): Promise<unknown>;
}

const sendTimeoutMs = 25_000;
/** How deep the nested errors of a failed send are read. */
const mostLevels = 9;

/** Makes a producer that connects when it is asked to. */
export function createProducer(
  Producer: PlatformaticProducerClass,
  config: PlatformaticConfig,
): KafkaProducer {
  let current: Promise<Producer> | undefined;

  async function start(): Promise<Producer> {
    const made = new Producer({ autocreateTopics: false, ...config, idempotent: true } as never) as Producer;
    try {
      await made.initIdempotentProducer({});
    } catch (error) {
      await made.close(true).catch(() => undefined);
      throw error;
    }
    return made;
  }

  return {
    name: "platformatic",
    async connect() {
      const starting = (current ??= start());
      starting.catch(() => {
        if (current === starting) current = undefined;
      });
      await starting;
    },
    async send(records): Promise<readonly (SendFailure | undefined)[]> {
      try {
        if (current === undefined) throw notConnected();
        const messages = records.map(({ topic, key, value, headers }) => ({
          topic,
          ...(key === null ? {} : { key }),
          ...(value === null ? {} : { value }),
          headers: new Map(
            Object.entries(headers).map(([name, text]) => [Buffer.from(name), Buffer.from(text)]),
          ),
        }));
        const producer = await current;
        const topics = [...new Set(records.map(({ topic }) => topic))];
        // `send` never answers for a missing topic, nor does `metadata` with retries. Known topics are cached.
        const unknown = await producer
          .metadata({ topics, autocreateTopics: false, retries: 0 })
          .then(() => undefined, failureOf);
        if (unknown !== undefined) {
          const failure = unknown.kind === "unclear" ? { ...unknown, kind: "not-sent" as const } : unknown;
          return records.map(() => failure);
        }
        await answerWithin(
          producer.send({ messages, acks: -1, autocreateTopics: false }),
          sendTimeoutMs,
          "sending",
        );
        return records.map(() => undefined);
      } catch (error) {
        // Some partitions of the request may have it all the same.
        const failure = failureOf(error);
        return records.map(() => failure);
      }
    },
    async close() {
      const last = current;
      current = undefined;
      await (await last?.catch(() => undefined))?.close(true);
    },
  };
}

const notConnected = (): Error => Object.assign(new Error("The producer is closed."), { code: -195 });

/** The client nests errors in lists, and has the protocol's code in `apiCode`. */
function failureOf(error: unknown): SendFailure {
  for (const { apiCode, code, message } of failuresIn(error, mostLevels)) {
    if (code === "PLT_KFK_USER" && String(message).startsWith("Unknown topic "))
      return { error, kind: "no-topic" };
    const { kind } = commonFailure({ code: apiCode ?? code });
    if (kind !== "unclear") return { error, kind };
  }
  return { error, kind: "unclear" };
}
