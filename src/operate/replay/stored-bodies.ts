import type { Source } from "../../inbox/source.ts";
import { withStoredProducer, type ProducerAliases } from "../../message/producer-aliases.ts";
import type { Home } from "../../store/many-schemas/home.ts";
import { readBodies, type StoredMessage, type StoredRange } from "../../store/queue/read-bodies.ts";
import type { Store } from "../../store/store.ts";
import { inGroups } from "../../util/in-groups.ts";
import { storedAtHome } from "./stored-at-home.ts";
import { sourceOfParts } from "./history-source.ts";

export interface StoredBodiesOptions extends StoredRange {
  readonly store: Store;
  /** The schema `inbox`, if the store's schema is one of many. */
  readonly home: Home | undefined;
  /** Those of the route's format. Messages from before an alias have the other name. */
  readonly aliases?: ProducerAliases | undefined;
}

/**
 * A source of the messages that an inbox has stored for a consumer and not applied, oldest first. They stay where they are. A
 * message that is applied while this reads is left out, so read a consumer whose messages are only stored, as an archive.
 */
export async function storedBodies({ store, home, aliases, ...range }: StoredBodiesOptions): Promise<Source> {
  const atHome = home && (await storedAtHome(store, range, home));
  return sourceOfParts(`stored:${range.consumer}`, async function* () {
    const own = readBodies(store, range);
    for await (const some of inGroups(atHome ? byTime(own, atHome) : own, 32))
      yield { messages: some.map(({ received }) => withStoredProducer(received, aliases)) };
  });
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
