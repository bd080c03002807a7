// With many schemas, a delivery is repaired or read again in the schema `inbox`. Only a worker moves its message to the tenant's schema, and an
// archive has none.
import { InboxError } from "../../errors.ts";
import { isRejected, type Message } from "../../message/message.ts";
import { showValue } from "../../message/show-value.ts";
import { detourName } from "../../store/many-schemas/detour-name.ts";
import { findTenants } from "../../store/many-schemas/find-tenants.ts";
import { homeOf, type Home } from "../../store/many-schemas/home.ts";
import { inTime } from "../../store/many-schemas/in-time.ts";
import { readBodies, type StoredMessage, type StoredRange } from "../../store/queue/read-bodies.ts";
import type { Store } from "../../store/store.ts";
import { isNamedAfter, schemasOf, tenantsOf } from "./other-tenants.ts";

/** How long reading all ids of another schema may take. */
const scanMs = 30_000;

/** What the schema `inbox` stores for a tenant's schema. */
export interface StoredAtHome {
  readonly messages: AsyncIterator<StoredMessage>;
  /** Names the messages for which no schema was found. */
  readonly warning?: string | undefined;
}

/**
 * Finds the messages of a store that are in the schema `inbox`. `undefined` unless the store is a tenant's. Rejects with `replay-refused` if
 * their schema or their order is in doubt.
 */
export async function storedAtHome(store: Store, range: StoredRange): Promise<StoredAtHome | undefined> {
  const home = await homeOf(store, range.consumer);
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
      if (owner === "own") yield stored;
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

/** Only a store of `storeOf` knows the function `schema`. With any other store, the ledgers tell which schema has a tenant. */
function ownerFinder(store: Store, home: Home): (message: Message) => Promise<"own" | "other" | "none"> {
  let tenants: ReadonlyMap<string, readonly string[]> | undefined;
  const confirmed = new Set<string>();
  return async (message) => {
    if (store.schemaFor !== undefined) {
      const schema = store.schemaFor(message);
      if (schema === store.schema) return "own";
      return schema !== undefined && home.others.includes(schema) ? "other" : "none";
    }
    const name = message.tenant || message.producer;
    if (confirmed.has(name)) return "own";
    tenants ??= new Map([[store.schema, await findTenants(store)], ...(await tenantsOf(store, home.others))]);
    const schemas = schemasOf(name, tenants);
    if (!schemas.includes(store.schema)) return schemas.length === 0 ? "none" : "other";
    const rival =
      schemas[1] ?? (isNamedAfter(store.schema, name) ? undefined : await findRival(store, home, name));
    if (rival !== undefined)
      throw new InboxError(
        "replay-refused",
        `The message ${showValue(message.id)} is stored in the schema "inbox", and may belong to "${store.schema}" or "${rival}". ` +
          `Call replay() in code, and give replayStored the store store.storeOf("${store.schema}"), which knows each message's schema.`,
      );
    confirmed.add(name);
    return "own";
  };
}

/** Another schema that has ids of a tenant, or does not answer. It reads all ids, because a sample misses a producer that joined late. */
async function findRival(store: Store, home: Home, name: string): Promise<string | undefined> {
  for (const schema of home.others) {
    const names = await findTenants(inTime({ ...store, schema }, scanMs)).catch(() => undefined);
    if (names === undefined || names.includes(name)) return schema;
  }
  return undefined;
}
