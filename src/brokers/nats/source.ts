import { InboxError } from "../../errors.ts";
import type { Intake, Source } from "../../inbox/source.ts";
import { errorToLog } from "../../message/error-text.ts";
import { noteSystem } from "../../observe/messaging-system.ts";
import { createItemReader } from "../../message/formats/read-items.ts";
import type { NatsConsumer, NatsConsumerInfo } from "./jetstream.ts";
import { ackWaitsMs, reportKept } from "./kept.ts";
import { natsSettings, type NatsOptions, type NatsSettings } from "./nats-options.ts";
import { NatsSession } from "./nats-session.ts";
import { tuned } from "../../util/tuning.ts";

/** What a source has in flight, and what happened so far. */
export interface NatsProgress {
  /** Messages that are not acknowledged. */
  readonly unsettled: number;
  /** Acknowledgements that the server did not confirm in time. Their messages may come again, as duplicates. */
  readonly unconfirmed: number;
  /** Parts of deliveries that are not messages, counted by reason. */
  readonly ignored: Readonly<Record<string, number>>;
}

export interface NatsSource extends Source {
  /** Returns how far the source is. */
  progress(): NatsProgress;
}

/**
 * Takes messages from a durable JetStream pull consumer. Throws `invalid-option`. `start` rejects with `source-failed` if
 * the consumer does not exist or has no explicit acknowledgement.
 *
 * @remarks
 * A message that goes to quarantine gets `term`, which stops further deliveries.
 */
export function nats(options: NatsOptions): NatsSource {
  const settings = natsSettings(options);
  const { missingConsumerMs } = tuned(options, { missingConsumerMs: 60_000 });
  const items = createItemReader(settings.format);
  noteSystem(settings.stream, "nats");
  let session: NatsSession | undefined;

  return {
    name: `nats:${settings.stream}/${settings.consumer}`,
    format: settings.format,
    tenant: options.tenant,
    lacksKeys: () => options.key === undefined,
    async start(intake) {
      const consumer = await findConsumer(settings, intake);
      const isQueue = await reportKept(settings.jetstream, settings.stream, intake);
      session = new NatsSession({ settings, consumer, items, intake, missingConsumerMs, isQueue });
      session.start();
    },
    settle: async (settlements) => session?.settle(settlements),
    pause: async () => session?.pause(),
    resume: async () => session?.resume(),
    stop: async () => session?.stop(),
    close: async () => session?.close(),
    extend: async () => session?.extend(),
    lag: async () => session?.lag(),
    settledRecords: async () => session?.settledRecords() ?? [],
    readAgain: (history) => session?.readAgain(history) ?? [],
    progress: () => ({
      ...(session?.progress() ?? { unsettled: 0, unconfirmed: 0 }),
      ignored: items.ignored(),
    }),
  };
}

async function findConsumer(
  { jetstream, stream, consumer: name }: NatsSettings,
  intake: Intake,
): Promise<NatsConsumer> {
  try {
    const consumer = await jetstream.consumers.get(stream, name);
    checkConsumer(await consumer.info(), intake);
    return consumer;
  } catch (error) {
    if (error instanceof InboxError) throw error;
    const text = `Cannot pull from the consumer ${name} of ${stream}: ${errorToLog(error)}`;
    throw new InboxError("source-failed", text, { cause: error });
  }
}

/** Warns of settings of the consumer that do harm. Throws `source-failed` if the source cannot work with it. */
function checkConsumer(info: NatsConsumerInfo, { facts, warn }: Intake): void {
  const { extendEveryMs } = facts;
  const { ack_policy, deliver_subject, durable_name, max_deliver = -1, max_expires = 0 } = info.config;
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
  if (max_deliver > 0) {
    warn(
      `The server will DROP messages: max_deliver is ${max_deliver}, and after so many deliveries a message never comes again, even if ` +
        "no handler has seen it. Set max_deliver to -1. The inbox counts attempts itself and keeps failed messages.",
    );
  }
  const waitMs = Math.min(...ackWaitsMs(info));
  if (waitMs < 2 * extendEveryMs) {
    warn(
      `The server waits ${waitMs} ms for an acknowledgement, and messages in flight are extended every ${extendEveryMs} ms, so other ` +
        `consumers may get them too. Raise ack_wait to at least ${3 * extendEveryMs} ms.`,
    );
  }
  if (!durable_name) {
    warn(
      "The consumer is not durable. If no process uses it for a while, the server deletes it and forgets its acknowledgements.",
    );
  }
}
