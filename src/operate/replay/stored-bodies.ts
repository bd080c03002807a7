import { HandedOver } from "../../brokers/handed-over.ts";
import type { Intake, Source } from "../../inbox/source.ts";
import type { Home } from "../../store/many-schemas/home.ts";
import { ping } from "../../store/ping.ts";
import { readBodies, type StoredMessage } from "../../store/queue/read-bodies.ts";
import type { Store } from "../../store/store.ts";
import { inGroups } from "../../util/in-groups.ts";
import { storedAtHome } from "./stored-at-home.ts";

export interface StoredBodiesOptions {
  readonly store: Store;
  /** The schema `inbox`, if the store's schema is one of many. */
  readonly home: Home | undefined;
  /** The names of the route whose messages are read. */
  readonly sources: readonly string[];
  /** Whose messages. */
  readonly consumer: string;
  /** Whether to include messages that are in quarantine. Default false. */
  readonly quarantined?: boolean | undefined;
}

/**
 * A source of the messages that an inbox has stored for a consumer and not applied, oldest first. They stay where they are. A
 * message that is applied while this reads is left out, so read a consumer whose messages are only stored, as an archive.
 */
export async function storedBodies({ store, home, ...range }: StoredBodiesOptions): Promise<Source> {
  const atHome = home && (await storedAtHome(store, range, home));
  let handedOver: HandedOver | undefined;
  return {
    name: `stored:${range.consumer}`,
    async start(intake) {
      handedOver = new HandedOver(intake);
      await ping(store);
      const own = readBodies(store, range);
      void handedOver.endAfter(deliverAll(atHome ? byTime(own, atHome) : own, intake, handedOver));
    },
    settle: async (settlements) => handedOver?.settle(settlements),
    stop: async () => handedOver?.stop(),
    close: async () => undefined,
  };
}

/** Merges the messages of two schemas into the order that they would have in one schema. */
async function* byTime(
  own: AsyncIterable<StoredMessage>,
  others: AsyncIterator<StoredMessage>,
): AsyncGenerator<StoredMessage> {
  let other = await others.next();
  for await (const one of own) {
    for (; !other.done && other.value.storedAt <= one.storedAt; other = await others.next())
      yield other.value;
    yield one;
  }
  for (; !other.done; other = await others.next()) yield other.value;
}

async function deliverAll(
  messages: AsyncIterable<StoredMessage>,
  intake: Intake,
  handedOver: HandedOver,
): Promise<void> {
  let place = 0;
  for await (const some of inGroups(messages, 32)) {
    if (handedOver.stopped) return;
    await intake.deliver(
      some.flatMap(({ received }) =>
        handedOver.add({ start: place++, bytes: received.bytes?.byteLength ?? 0 }, [received], false),
      ),
    );
  }
  while (handedOver.count > 0 && !handedOver.stopped) await handedOver.changed();
}
