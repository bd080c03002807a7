import { InboxError } from "../../errors.ts";
import type { Fingerprint } from "../../message/fingerprint.ts";
import { digestStem } from "../../message/identity.ts";
import type { Identity } from "../../message/message.ts";
import { onlyValue, query, transaction, type Connection, type StoreCore } from "../connection.ts";
import { convertedEffectMode } from "../converted-effect.ts";
import { reserve } from "../ledger/reserve.ts";
import { lookAgain } from "../queue/parked.ts";
import { queueOf } from "../queue/queue-name.ts";
import { isoOf } from "../queue/stored-parameters.ts";
import { obstacleTo, takenIdAdvice } from "./decide.ts";
import { insertDecision } from "./decision.ts";
import { arrivalSubject, type EntryDecider } from "./unanswered.ts";
import { placesOfCopies, refuseOtherRepair } from "../many-schemas/other-repairs.ts";
import type { Body } from "../sealer.ts";
import type { QuarantineRow } from "./quarantine-row.ts";

/** What takes the place of a quarantined message or effect. */
export interface Repair {
  readonly identity: Identity;
  /** Of the identity. */
  readonly digest: string;
  readonly key: string | undefined;
  readonly type: string | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly payload: Uint8Array | null;
  readonly fingerprint: Fingerprint;
  /** Where the message came from, before the repair. */
  readonly origin?: string | undefined;
  /** See `StoredOrigin`. */
  readonly topic?: string | undefined;
  /** See `Body`. */
  readonly isForHandler?: boolean | undefined;
  /** When its producer sent it. Default: the entry's time. */
  readonly time?: Date | undefined;
}

/** An entry, and the body that it has so far. */
type Repaired = QuarantineRow & { readonly body?: Body | undefined };

/** By primary key. */
const digestSql =
  "select replace(q.digest::text, '-', '') as digest from inbox.quarantine q where q.id = $1::text::bigint";

/** By primary key. Others who decide about this row wait here. */
const lockSql = `
select q.position::text as position, replace(q.digest::text, '-', '') as digest
  from inbox.quarantine q
 where q.id = $1::text::bigint and q.status = 'open'
   for update`;

interface Locked {
  readonly position: string;
  readonly digest: string | undefined;
}

/** By primary key. The message is not applied or retried until this transaction ends. */
const lockMessageSql =
  'select m.position is null as "isFree" from inbox.message m where m.digest = $1::text::uuid for update';

/** By quarantine_digest. Whether an earlier repair has taken this id from the message. */
const formerIdSql = `
select from inbox.quarantine q
 where q.digest = $1::text::uuid and q.position = $2::text::bigint and q.status = 'repaired'`;

/** The row keeps the body that it was quarantined with, and the new one. By primary keys. */
const markSql = `
update inbox.quarantine q
   set status = 'repaired', decision_id = $2::text::bigint, decided_at = statement_timestamp(), repaired_digest = $3::text::uuid,
       repaired_fingerprint = decode($4::text, 'hex'), repaired_mode = $5::text, original_headers = w.headers,
       original_payload = w.payload, original_key_id = w.payload_key_id, repaired_headers = $6::text,
       repaired_payload = $7::bytea, repaired_key_id = $8::text
  from inbox.waiting w
 where q.id = $1::text::bigint and w.position = q.position`;

const firstSlotSql = "select inbox.first_slot($1::text, $2::text)::int";

/** The slots of the old and the new key, in the order in which everyone locks several slots. */
const lockSlotsSql = `
select from inbox.slot s
 where s.queue = $1::text
   and s.slot in ((select w.slot from inbox.waiting w where w.position = $2::text::bigint),
                  $5::int + inbox.slot_of($3::text, $4::text::uuid))
 order by s.slot
   for no key update`;

/** The old key goes on without this message, unless the repair keeps the key. */
const releaseSql = `
update inbox.waiting w set holds_key = false
 where w.position = $1::text::bigint
   and (w.message_key is distinct from $2::text or w.tenant is distinct from $3::text)`;

const replaceSql = `
update inbox.waiting w
   set state = 'ready', attempts = 0, deferrals = 0, slot = $14::int + inbox.slot_of($7::text, $2::text::uuid), digest = $2::text::uuid,
       tenant = $3::text, producer = $4::text, message_id = $5::text, message_type = $6::text, message_key = $7::text,
       fingerprint = decode($8::text, 'hex'), headers = $10::text, payload = $11::bytea, payload_key_id = $12::text,
       message_time = coalesce($13::text, w.message_time),
       fingerprint_mode = case when w.fingerprint_mode = '${convertedEffectMode}' then w.fingerprint_mode else $9::text end
 where w.position = $1::text::bigint`;

/**
 * The ledger names the place of the body, under its new id only. Its fingerprint stays that of the first body: claims know both.
 */
const placeSql = `
update inbox.message m set position = case when m.digest = $1::text::uuid then $2::text::bigint end
 where m.digest = $1::text::uuid or (m.digest = $3::text::uuid and m.position = $2::text::bigint)`;

/**
 * Gives a quarantined message or effect back with another body, and perhaps another id. Resolves with the decision's id. Rejects
 * as `decide` does. A crash before the commit changes nothing.
 */
export async function repair(
  store: StoreCore,
  entry: Repaired,
  request: Repair,
  decider: EntryDecider,
): Promise<string> {
  const queue = queueOf(entry)!;
  const { identity, key, type, fingerprint } = request;
  // An event that waits under a `siblingDigest` stays there, unless it gets another id.
  const own = (await query<Pick<Locked, "digest">>(store, digestSql, [entry.id]))[0]?.digest;
  const digest = own?.startsWith(digestStem(request.digest)) === true ? own : request.digest;
  const body = await store.sealer.seal({ consumer: queue, digest }, request);
  const places = await placesOfCopies(store, entry);
  return transaction(store, async (connection) => {
    await refuseOtherRepair(connection, entry, places);
    const [locked] = await connection.rows<Locked>(lockSql, [entry.id]);
    const refused = await takeIdentity(connection, entry, { ...request, digest }, locked);
    if (refused !== undefined || locked === undefined)
      throw refused ?? new InboxError("entry-missing", "The entry is gone.");
    const { position } = locked;
    const subject = { id: entry.id, ...arrivalSubject(decider) };
    const decision = await insertDecision(connection, decider, { kind: "repair", subject, matched: 1 });
    const { headers, payload, keyId } = body;
    void connection.rows(markSql, [
      entry.id,
      decision,
      digest,
      fingerprint.digest,
      fingerprint.mode,
      headers,
      payload,
      keyId,
    ]);
    const firstSlot =
      entry.destination === undefined
        ? 0
        : await onlyValue<number>(connection.rows(firstSlotSql, [queue, identity.producer]));
    void connection.rows(lockSlotsSql, [queue, position, key, digest, firstSlot]);
    void connection.rows(releaseSql, [position, key, identity.tenant]);
    void lookAgain(connection, [position]);
    const { tenant, producer, id } = identity;
    const what = [digest, tenant, producer, id, type, key, fingerprint.digest, fingerprint.mode];
    void connection.rows(replaceSql, [
      position,
      ...what,
      headers,
      payload,
      keyId,
      isoOf(request.time),
      firstSlot,
    ]);
    void connection.rows(placeSql, [digest, position, locked.digest]);
    void lookAgain(connection, [position]);
    return decision;
  });
}

/** Locks the identity of the repaired message, or inserts it if it is new. Resolves with the reason if it cannot be used. */
async function takeIdentity(
  connection: Connection,
  { id, consumer, body }: Repaired,
  { digest, identity, fingerprint, origin }: Repair,
  own: Locked | undefined,
): Promise<InboxError | undefined> {
  // The id of an effect never changes.
  if (consumer === undefined) return obstacleTo(connection, "repair", id, { digest });
  const { outcome } = await reserve(
    connection,
    { consumer, handlerVersion: "" },
    { ...identity, digest, fingerprint, origin },
  );
  const [known] = await connection.rows<{ readonly isFree: boolean }>(lockMessageSql, [digest]);
  const refused = await obstacleTo(connection, "repair", id, { digest, payload: body?.payload });
  if (refused !== undefined || outcome === "new" || digest === own?.digest) return refused;
  // The id stays in the ledger after a repair has replaced it. A second repair may take that back.
  if (known?.isFree === true && (await connection.rows(formerIdSql, [digest, own?.position])).length > 0)
    return undefined;
  return new InboxError(
    "already-waiting",
    `Another message with this id is in quarantine. ${takenIdAdvice(id)}`,
  );
}
