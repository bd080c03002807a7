// With many schemas, a delivery is repaired or read again in the schema `inbox`. Only a worker moves its message to the tenant's schema, and an
// archive has none.
import { InboxError } from "../../errors.ts";
import { isRejected } from "../../message/message.ts";
import { showValue } from "../../util/show-value.ts";
import { detourName } from "../../store/many-schemas/detour-name.ts";
import type { Home } from "../../store/many-schemas/home.ts";
import { readBodies, type StoredMessage, type StoredRange } from "../../store/queue/read-bodies.ts";
import type { Store } from "../../store/store.ts";

/**
 * Finds the messages of a tenant's store that are in the schema `inbox`. That includes messages without a schema, which the plan reports.
 * Rejects with `replay-refused` if their order is in doubt.
 */
export async function storedAtHome(
  store: Store,
  range: StoredRange,
  home: Home,
): Promise<AsyncIterator<StoredMessage>> {
  const detour = detourName(range.consumer, store.schema);
  if (!(await readBodies(home.store, { consumer: detour }).next()).done)
    throw new InboxError(
      "replay-refused",
      `Messages for "${store.schema}" wait in the schema "inbox", as ${showValue(detour)}. Run ${showValue(range.consumer)} until they have ` +
        "moved to their schema. Then start the replay again.",
    );
  return notOfOthers(store, range, home);
}

async function* notOfOthers(store: Store, range: StoredRange, home: Home): AsyncGenerator<StoredMessage> {
  for await (const stored of readBodies(home.store, range)) {
    if (isRejected(stored.received)) continue;
    const schema = store.schemaFor?.(stored.received);
    if (schema === store.schema || schema === undefined || !home.others.includes(schema)) yield stored;
  }
}
