import { InboxError } from "../../errors.ts";
import type { Message } from "../../message/message.ts";
import { showValue } from "../../message/show-value.ts";
import { findTenants } from "../../store/many-schemas/find-tenants.ts";
import type { Home } from "../../store/many-schemas/home.ts";
import { inTime } from "../../store/many-schemas/in-time.ts";
import type { Store } from "../../store/store.ts";
import type { Choice, Chooser } from "../../operate/replay/choose.ts";
import type { Owner } from "../../operate/replay/stored-at-home.ts";

type TenantsBySchema = ReadonlyMap<string, readonly string[]>;

/** How many ids of another schema are read to learn its tenants. */
const sampleSize = 1_000;

/**
 * Keeps a replay in a tenant's schema from taking the messages of other schemas. A store of `storeOf` knows the function `schema`, so those
 * messages are left out. With any other store the ledgers are only evidence, so the chooser rejects with `replay-refused`.
 */
export async function withoutOtherTenants(
  store: Store,
  home: Home | undefined,
  choose: Chooser,
): Promise<Chooser> {
  const { holds } = store;
  if (holds !== undefined)
    return async (messages) => {
      const choices = await choose(messages);
      const isOwn = await Promise.all(messages.map(holds));
      return choices.map((choice, i): Choice => (isOwn[i] ? choice : "unknown"));
    };
  if (home === undefined) return choose;
  const own = new Set(await findTenants(store));
  let others: TenantsBySchema | undefined;
  return async (messages) => {
    for (const message of messages) {
      const name = message.tenant || message.producer;
      if (own.has(name)) continue;
      others ??= await tenantsOf(store, home.others);
      const [schema] = schemasOf(name, others);
      if (schema !== undefined) throw otherTenant(message, schema, store.schema);
      own.add(name);
    }
    return choose(messages);
  };
}

/** Infers the schema of a message that is stored in the schema `inbox`. The schemas must be named after their tenants. */
export function ownerFinder(store: Store, home: Home): (message: Message) => Promise<Owner> {
  let tenants: TenantsBySchema | undefined;
  return async (message) => {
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

/** Some tenants of each schema. A schema that does not answer must not hold up the replay of another. */
async function tenantsOf(store: Store, schemas: readonly string[]): Promise<TenantsBySchema> {
  const tenants = new Map<string, readonly string[]>();
  for (const schema of schemas)
    tenants.set(schema, await findTenants(inTime({ ...store, schema }), sampleSize).catch(() => []));
  return tenants;
}

/** The schemas that have ids of a tenant. If all ids of a schema are deleted, only its name tells its tenant. */
function schemasOf(name: string, tenants: TenantsBySchema): readonly string[] {
  const all = [...tenants];
  const byIds = all.filter(([, names]) => names.includes(name));
  const byName = all.filter(([schema, names]) => names.length === 0 && isNamedAfter(schema, name));
  return (byIds.length > 0 ? byIds : byName).map(([schema]) => schema);
}

/** Whether a schema has the name of a tenant, as `tenant_7` has for the tenant 7. */
const isNamedAfter = (schema: string, name: string): boolean => `_${schema}`.endsWith(`_${name}`);

const otherTenant = ({ id, tenant, producer }: Message, theirs: string, own: string): InboxError =>
  new InboxError(
    "replay-refused",
    `The message ${showValue(id)} is from ${tenant === "" ? "the producer" : "the tenant"} ${showValue(tenant || producer)}, whose schema is ` +
      `"${theirs}". The replay would apply it in "${own}". Take other tenants' messages out of the source. Or call replay() with ` +
      `store.storeOf("${own}"), which leaves them out.`,
  );
