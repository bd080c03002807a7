// With many schemas, a conflict can have two entries: one in the schema `inbox`, from a time when its tenant's schema was away, and one
// in the tenant's schema, for a later copy. Two repairs with two new ids would apply the event twice.
//
// So after a repair, the inbox refuses to repair or retry the other entry. While either schema is locked, it refuses every repair. But a retry
// in the tenant's schema does not prevent a repair in the schema `inbox`, where the entry has a name such as `accounting@tenant_7`.
import { hasCode, InboxError } from "../../errors.ts";
import { computeFingerprint, type Fingerprint } from "../../message/fingerprint.ts";
import { identityDigest } from "../../message/identity.ts";
import { hexArray } from "../array.ts";
import { onlyValue, query, transaction, type Connection, type StoreCore } from "../connection.ts";
import { otherNames } from "../former-names.ts";
import { nameSchema } from "../in-schema.ts";
import { detourIn, detourName } from "./detour-name.ts";
import { homeOf, tenantsOf } from "./home.ts";
import { longestAnswerMs } from "./in-time.ts";
import { homeName } from "./schema-stores.ts";
import { quoteSchema } from "../schema/schema-name.ts";
import type { Body } from "../sealer.ts";
import type { QuarantineRow } from "../quarantine/quarantine-row.ts";
import { canBeDecided, filterValues, matchesRoute } from "../quarantine/quarantine-filter.ts";
import { hasId, idsValue, type Selection } from "../quarantine/selection.ts";
import { routeValue } from "../queue/route-names.ts";

/** A schema, and the names under which it may hold the same conflict. */
export interface Place {
  readonly schema: string;
  readonly consumers: readonly string[];
}

/** Where else an entry may have a copy. Empty unless it is a conflict of a consumer with many schemas. */
export async function placesOfCopies(
  store: StoreCore,
  { consumer, code }: QuarantineRow,
): Promise<readonly Place[]> {
  if (consumer === undefined || code !== "payload-conflict") return [];
  if (store.schema !== homeName) {
    const home = await homeOf(store, consumer);
    return home === undefined
      ? []
      : [atHome([consumer, ...(await otherNames(home.store, consumer))], [store.schema])];
  }
  // Under the consumer's own name, a message may be of any tenant.
  const all = await tenantsOf(store, consumer);
  const detour = all.length === 0 ? detourIn(consumer) : undefined;
  const name = detour?.consumer ?? consumer;
  const schemas = detour ? (await tenantsOf(store, name)).filter((one) => one === detour.schema) : all;
  if (schemas.length === 0) return [];
  const consumers = [name, ...(await otherNames(store, name))];
  return [atHome(consumers, schemas), ...schemas.map((schema) => ({ schema, consumers }))];
}

const atHome = (names: readonly string[], schemas: readonly string[]): Place => ({
  schema: homeName,
  consumers: names.flatMap((name) => [name, ...schemas.map((schema) => detourName(name, schema))]),
});

/** All schemas share the database, and so this lock. */
const lockSql =
  "select pg_advisory_xact_lock(hashtextextended('transactional-inbox repair ' || $1::text, 0))::text";

/** By primary key. */
const fingerprintSql =
  "select encode(q.fingerprint, 'hex') from inbox.quarantine q where q.id = $1::text::bigint";

/** By the indexes on the digest. A repair does not count if its result was discarded. */
const repairsSql = `
select r.id::text as id, encode(r.fingerprint, 'hex') as digest, r.fingerprint_mode as mode
  from inbox.any_entry r
 where r.digest = any ($1::text::uuid[]) and r.status = 'repaired'
   and not exists (select from inbox.any_entry x
                    where x.digest = r.repaired_digest and x.position = r.position and x.status = 'discarded' offset 0)`;

/** Throws if the entry's id and payload were repaired in one of the places. No repair there can commit before this transaction has ended. */
export async function refuseOtherRepair(
  connection: Connection,
  entry: QuarantineRow & { readonly body?: Body | undefined },
  places: readonly Place[],
): Promise<void> {
  if (places.length === 0) return;
  const { tenant = "", producer = "", messageId: id = "", body } = entry;
  const identity = { tenant, producer, id };
  void connection.rows(lockSql, [identityDigest("", identity)]);
  const own = await onlyValue<string>(connection.rows(fingerprintSql, [entry.id]));
  const isSame = ({ mode, digest }: Fingerprint): boolean =>
    digest === own || (body !== undefined && computeFingerprint(mode, body.payload).digest === digest);
  void connection.rows(`set local lock_timeout = ${longestAnswerMs}`);
  for (const { schema, consumers } of places) {
    // `obstacleTo` knows the repairs under the entry's own name.
    const others = consumers.filter((one) => schema !== connection.schema || one !== entry.consumer);
    const digests = hexArray(others.map((consumer) => identityDigest(consumer, identity)));
    const repairs = await connection
      .rows<Fingerprint & { readonly id: string }>(nameSchema(repairsSql, quoteSchema(schema)), [digests])
      .catch((cause: unknown) => {
        if (!hasCode(cause, "55P03")) throw cause;
        const text = `Entry ${entry.id} may have been repaired in the schema "${schema}", which is locked. Try again when that schema answers.`;
        throw new InboxError("decision-needs", text, { cause });
      });
    const earlier = repairs.find(isSame);
    if (earlier !== undefined)
      throw new InboxError(
        "already-applied",
        `This id and payload were repaired as entry ${earlier.id} in the schema "${schema}". Discard entry ${entry.id}: processing it would apply the message twice.`,
      );
  }
  void connection.rows("set local lock_timeout to default");
}

/** By quarantine_list, quarantine_group or the primary key. */
const conflictsSql = (selection: Selection): string => `
select q.id::text as id, q.queue as consumer, q.code, q.tenant, q.producer, q.message_id as "messageId"
  from inbox.quarantine q
 where q.code = 'payload-conflict' and ${canBeDecided} and ${hasId("$14")} and ${matchesRoute(selection, "$15")}`;

/** `refuseOtherRepair` for each conflict that a retry would reach. These are few: their id must not be applied yet. */
export async function refuseRetryOfRepaired(store: StoreCore, selection: Selection): Promise<void> {
  const filter = filterValues(store, { ...selection, status: "open" });
  const values = [...filter, "retry", idsValue(selection), await routeValue(store, selection.route)];
  for (const entry of await query<QuarantineRow>(store, conflictsSql(selection), values)) {
    const places = await placesOfCopies(store, entry);
    if (places.length > 0) await transaction(store, (tx) => refuseOtherRepair(tx, entry, places));
  }
}
