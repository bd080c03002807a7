import { codeOf, InboxError } from "../../errors.ts";
import type { Source } from "../../inbox/source.ts";
import { errorToLog } from "../../message/error-text.ts";
import { noteSystem } from "../../observe/messaging-system.ts";
import { createItemReader } from "../../message/formats/read-items.ts";
import { checkConsumer, warnOfConsumer } from "./check-consumer.ts";
import type { NatsConsumer, NatsConsumerInfo } from "./jetstream.ts";
import { reportKept } from "./kept.ts";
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
 * the consumer does not exist or has no explicit acknowledgement, and with `invalid-option` if it may lose messages.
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
    async check() {
      await findConsumer(settings).catch((error: unknown) => {
        // `start` asks again, and reports a consumer that cannot be used.
        if (codeOf(error) !== "source-failed") throw error;
      });
    },
    async start(intake) {
      const { consumer, info } = await findConsumer(settings);
      warnOfConsumer(info, intake);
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

/** Rejects as `checkConsumer` does, or with `source-failed` if the server does not know the consumer. */
async function findConsumer(
  settings: NatsSettings,
): Promise<{ consumer: NatsConsumer; info: NatsConsumerInfo }> {
  const { jetstream, stream, consumer: name } = settings;
  try {
    const consumer = await jetstream.consumers.get(stream, name);
    const info = await consumer.info();
    await checkConsumer(info, settings);
    return { consumer, info };
  } catch (error) {
    if (error instanceof InboxError) throw error;
    const text = `Cannot pull from the consumer ${name} of ${stream}: ${errorToLog(error)}`;
    throw new InboxError("source-failed", text, { cause: error });
  }
}
