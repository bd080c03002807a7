import { copyIdentityOf } from "../../message/copy-name.ts";
import { notesOf } from "../../message/create-message.ts";
import type { FingerprintMode } from "../../message/fingerprint.ts";
import { formerIdentityOf } from "../../message/former-identity.ts";
import { createIdentityDigest } from "../../message/identity.ts";
import type { Identity, Message } from "../../message/message.ts";
import { hexArray } from "../array.ts";
import { onlyValue, query, type StoreCore } from "../connection.ts";
import { ignoredDigest, ignoredVersion } from "../ledger/ignored.ts";

/** What a consumer's ledger says about a message. */
export interface LedgerRecord {
  readonly id: string;
  /** The handler version that took it. */
  readonly version: string;
  /** False: it is stored, and waits or is in quarantine. */
  readonly applied: boolean;
  /** Whether it was applied before the time that was asked for. */
  readonly appliedBefore: boolean;
  /** Of the payload that arrived first, and of the one that a repair put in its place. */
  readonly payloads: readonly { readonly digest: string; readonly mode: FingerprintMode }[];
}

/** By primary key and quarantine_repaired. Always one row for each digest, in their order. */
const findSql = `
select m.message_id as id, m.handler_version as version, m.processed_at is not null as applied,
       coalesce(m.processed_at < $2::text::timestamptz, false) as "appliedBefore",
       (select json_agg(json_build_object('digest', encode(p.fingerprint, 'hex'), 'mode', p.mode))
          from (select m.fingerprint, m.fingerprint_mode as mode
                union all
                (select q.repaired_fingerprint, q.repaired_mode from inbox.any_entry q
                  where q.repaired_digest = c.digest order by q.decided_at desc, q.id desc limit 1)) p) as payloads
  from unnest($1::text::uuid[]) with ordinality as c (digest, n)
  left join inbox.ledger m on m.digest = c.digest
 order by c.n`;

/** What the ledger holds for messages, by their digests and in their order; `undefined`: nothing. */
export async function findRecords(
  store: StoreCore,
  digests: readonly string[],
  before: Date = new Date(0),
): Promise<readonly (LedgerRecord | undefined)[]> {
  const values = [hexArray(digests), before.toISOString()];
  const rows = await query<LedgerRecord | { readonly version: undefined }>(store, findSql, values);
  return rows.map((row) => (row.version === undefined ? undefined : row));
}

/** For each message, the other identity that a consumer may have for it: its former one, or that of its first copy. Otherwise the message. */
export async function otherIdentities(
  store: StoreCore,
  consumer: string,
  messages: readonly Message[],
): Promise<readonly Identity[]> {
  const digestOf = createIdentityDigest(consumer);
  const copies = messages.filter(copyIdentityOf);
  const digests = copies.map((copy) => ignoredDigest(digestOf(copyIdentityOf(copy)!)));
  const notes = copies.length === 0 ? [] : await findRecords(store, digests);
  const firstIds = new Map(copies.map((copy, i) => [copy, notes[i]?.id]));
  return messages.map((message) => {
    const { tenant, producer } = message;
    const id = firstIds.get(message);
    return id === undefined ? (formerIdentityOf(message) ?? message) : { tenant, producer, id };
  });
}

/** `findRecords` for a consumer's messages. It also looks under their other identities, and prefers the one that a claim would take. */
export async function findRecordsOf(
  store: StoreCore,
  { consumer, before }: { readonly consumer: string; readonly before?: Date },
  messages: readonly Message[],
): Promise<readonly (LedgerRecord | undefined)[]> {
  const digestOf = createIdentityDigest(consumer);
  const found = await findRecords(store, messages.map(digestOf), before);
  const records = found.map((record, i) => byHistory(consumer, messages[i]!, record));
  const identities = await otherIdentities(store, consumer, messages);
  if (identities.every((identity, i) => identity === messages[i])) return records;
  const others = await findRecords(store, identities.map(digestOf), before);
  return records.map((own, i) => (copyIdentityOf(messages[i]!) ? (own ?? others[i]) : (others[i] ?? own)));
}

/** The history proves that a message was applied, also if its route keeps no ids. */
function byHistory(
  consumer: string,
  message: Message,
  record: LedgerRecord | undefined,
): LedgerRecord | undefined {
  const history = notesOf(message)?.history;
  if (history?.consumer !== consumer || history.appliedBy === undefined) return record;
  const { appliedBefore = false } = record ?? {};
  return {
    id: message.id,
    version: history.appliedBy,
    applied: true,
    appliedBefore,
    payloads: history.fingerprints,
  };
}

/** By a scan of the ledger. */
const countSql = `
select m.handler_version as version, count(*)::float8 as messages
  from inbox.ledger m
 where m.consumer = $1::text and m.processed_at < $2::text::timestamptz and m.handler_version <> '${ignoredVersion}'
 group by m.handler_version
 order by m.handler_version`;

/** How many messages a consumer had applied before a time, by handler version. */
export async function countApplied(
  store: StoreCore,
  consumer: string,
  before: Date,
): Promise<Readonly<Record<string, number>>> {
  const values = [consumer, before.toISOString()];
  const rows = await query<{ readonly version: string; readonly messages: number }>(store, countSql, values);
  return Object.fromEntries(rows.map(({ version, messages }) => [version, messages]));
}

/** The time of the database. */
export const databaseTime = (store: StoreCore): Promise<Date> =>
  onlyValue(query(store, "select clock_timestamp()"));
