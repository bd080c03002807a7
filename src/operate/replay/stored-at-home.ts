// With many schemas, a delivery is repaired or read again in the schema `inbox`. Only a worker moves its message to the tenant's schema, and an
// archive has none.
import { InboxError } from "../../errors.ts";
import { isRejected, type Message } from "../../message/message.ts";
import { showValue } from "../../message/show-value.ts";
import { detourName } from "../../store/many-schemas/detour-name.ts";
import { findTenants } from "../../store/many-schemas/find-tenants.ts";
import type { Home } from "../../store/many-schemas/home.ts";
import { readBodies, type StoredMessage, type StoredRange } from "../../store/queue/read-bodies.ts";
import type { Store } from "../../store/store.ts";
import { isNamedAfter, schemasOf, tenantsOf } from "./other-tenants.ts";

/** What the schema `inbox` stores for a tenant's schema. */
export interface StoredAtHome {
  readonly messages: AsyncIterator<StoredMessage>;
  /** Names the messages for which no schema was found. */
  readonly warning?: string | undefined;
}

/**
 * Finds the messages of a store that are in the schema `inbox`. `undefined` unless the store is a tenant's. Rejects with `replay-refused` if
 * their schema or their order is in doubt. `withOwnerless`: also finds the messages without a schema, because a declared replay reports them itself.
 */
export async function storedAtHome(
  store: Store,
  range: StoredRange,
  { home, withOwnerless }: { readonly home: Home | undefined; readonly withOwnerless: boolean },
): Promise<StoredAtHome | undefined> {
  if (home === undefined) return undefined;
  const detour = detourName(range.consumer, store.schema);
  if (!(await readBodies(home.store, { consumer: detour }).next()).done)
    throw new InboxError(
      "replay-refused",
      `Messages for "${store.schema}" wait in the schema "inbox", as ${showValue(detour)}. Run ${showValue(range.consumer)} until they have ` +
        "moved to their schema. Then start the replay again.",
    );
  const ownerOf = ownerFinder(store, home);
  let ownerless: Message | undefined;
  async function* read(from: Home): AsyncGenerator<StoredMessage> {
    for await (const stored of readBodies(from.store, range)) {
      if (isRejected(stored.received)) continue;
      const owner = await ownerOf(stored.received);
      if (owner === "own" || (owner === "none" && withOwnerless)) yield stored;
      else if (owner === "none") ownerless ??= stored.received;
    }
  }
  // A refusal must come before the first message is applied.
  for await (const _ of read(home));
  const warning =
    ownerless &&
    `The schema "inbox" stores messages of ${showValue(range.consumer)} for which no tenant's schema was found, such as ` +
      `${showValue(ownerless.id)}. The replay leaves them out.`;
  return { messages: read(home), warning };
}

/** Only a store of `storeOf` knows the function `schema`. Any other store needs schemas that are named after their tenants. */
function ownerFinder(store: Store, home: Home): (message: Message) => Promise<"own" | "other" | "none"> {
  let tenants: ReadonlyMap<string, readonly string[]> | undefined;
  return async (message) => {
    if (store.schemaFor !== undefined) {
      const schema = store.schemaFor(message);
      if (schema === store.schema) return "own";
      return schema !== undefined && home.others.includes(schema) ? "other" : "none";
    }
    const name = message.tenant || message.producer;
    tenants ??= new Map([[store.schema, await findTenants(store)], ...(await tenantsOf(store, home.others))]);
    const [schema, rival] = schemasOf(name, tenants);
    const isClear =
      tenants.get(store.schema)!.every((own) => isNamedAfter(store.schema, own)) &&
      (schema === undefined || (rival === undefined && isNamedAfter(schema, name)));
    if (!isClear)
      throw new InboxError(
        "replay-refused",
        `The message ${showValue(message.id)} is stored in the schema "inbox", and only your function "schema" can tell whether it belongs to ` +
          `"${store.schema}". Call replay() in code, and give replayStored the store store.storeOf("${store.schema}").`,
      );
    if (schema === undefined) return "none";
    return schema === store.schema ? "own" : "other";
  };
}
