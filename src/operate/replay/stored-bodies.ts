import { HandedOver } from "../../brokers/handed-over.ts";
import type { Intake, Source } from "../../inbox/source.ts";
import { ping } from "../../store/ping.ts";
import { readBodies } from "../../store/queue/read-bodies.ts";
import type { Store } from "../../store/store.ts";
import { tuned } from "../../util/tuning.ts";

export interface StoredBodiesOptions {
  /** The inbox that stores the messages: this one, or another one's. */
  readonly store: Store;
  /** Whose messages. */
  readonly consumer: string;
  /** Whether to include messages that are in quarantine. Default false. */
  readonly quarantined?: boolean | undefined;
}

/**
 * A source of the messages that an inbox has stored for a consumer and not applied, oldest first. They stay where they are. A
 * message that is applied while this reads is left out, so read a consumer whose messages are only stored, as an archive.
 */
export function storedBodies(options: StoredBodiesOptions): Source {
  let handedOver: HandedOver | undefined;
  return {
    name: `stored:${options.consumer}`,
    async start(intake) {
      handedOver = new HandedOver(intake);
      await ping(options.store);
      void handedOver.endAfter(readAll(options, intake, handedOver));
    },
    settle: async (settlements) => handedOver?.settle(settlements),
    stop: async () => handedOver?.stop(),
    close: async () => undefined,
  };
}

async function readAll(options: StoredBodiesOptions, intake: Intake, handedOver: HandedOver): Promise<void> {
  const { store, consumer, quarantined = false } = options;
  const { condition } = tuned(options, { condition: "true" });
  let place = 0;
  for (let after: string | undefined; !handedOver.stopped;) {
    const { messages, last } = await readBodies(store, consumer, quarantined, after, condition);
    if (last === undefined) break;
    after = last;
    await intake.deliver(
      messages.flatMap((message) =>
        handedOver.add({ start: place++, bytes: message.bytes?.byteLength ?? 0 }, [message], false),
      ),
    );
  }
  while (handedOver.count > 0 && !handedOver.stopped) await handedOver.changed();
}
