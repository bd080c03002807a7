import type { Intake } from "../../inbox/source.ts";
import { errorToLog } from "../../message/error-text.ts";
import type { BrokerFacts } from "../broker-facts.ts";
import type { NatsConsumerInfo, NatsJetStream, StreamConfig } from "./jetstream.ts";

/** What `askJetStream` uses of a `JetStreamManager`: `await jetstreamManager(connection)` of `@nats-io/jetstream`. */
export interface JetStreamManagerLike {
  readonly streams: { info(stream: string): Promise<{ readonly config: StreamConfig }> };
  readonly consumers: {
    info(stream: string, consumer: string): Promise<Pick<NatsConsumerInfo, "config">>;
  };
}

const nanosecondsPerMs = 1_000_000;

/** Asks JetStream how long a stream keeps messages, and after what time the consumer gets unacknowledged ones again. */
export async function askJetStream(
  manager: JetStreamManagerLike,
  stream: string,
  consumer?: string,
): Promise<BrokerFacts> {
  const { config } = await manager.streams.info(stream);
  const waits = consumer === undefined ? [] : ackWaitsMs(await manager.consumers.info(stream, consumer));
  return { ...factsOf(stream, config), redeliverAfterMs: Math.max(0, ...waits) };
}

/** How long the server waits for an acknowledgement, in milliseconds. With `backoff`, each delivery has its own time. */
export const ackWaitsMs = ({ config }: Pick<NatsConsumerInfo, "config">): readonly number[] =>
  [config.ack_wait ?? 0, ...(config.backoff ?? [])]
    .filter((wait) => wait > 0)
    .map((wait) => wait / nanosecondsPerMs);

/** With the retention `limits`, messages stay after they are acknowledged, so the stream can be read again. */
const factsOf = (stream: string, { retention, max_age: maxAge = 0 }: StreamConfig): BrokerFacts => ({
  name: `nats:${stream}`,
  kind: retention === "workqueue" || retention === "interest" ? "queue" : "log",
  retentionMs: maxAge > 0 ? maxAge / nanosecondsPerMs : Infinity,
});

/**
 * Tells the inbox how long the server keeps the stream. If that cannot be found out, it is only a warning. Resolves with
 * whether acknowledged messages are deleted.
 */
export async function reportKept(jetstream: NatsJetStream, stream: string, intake: Intake): Promise<boolean> {
  try {
    if (jetstream.jetstreamManager === undefined) throw new Error("the client has no jetstreamManager");
    const manager = await jetstream.jetstreamManager(false);
    const facts = factsOf(stream, (await manager.streams.info(stream)).config);
    intake.kept?.([facts]);
    return facts.kind === "queue";
  } catch (error) {
    if (intake.kept === undefined) return false;
    intake.warn(
      `The source could not ask how long NATS keeps ${stream} (${errorToLog(error)}), so it cannot check whether ids are kept long ` +
        `enough. Allow this user requests to $JS.API.STREAM.INFO.${stream}, or set \`kept\` on the route.`,
      error,
    );
    return false;
  }
}
