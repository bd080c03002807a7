import { hash } from "node:crypto";
import { onlyValue, transaction, undone, type Connection } from "../../store/connection.ts";
import { errorShape } from "../../store/error-shape.ts";
import { reserve } from "../../store/ledger/reserve.ts";
import { insertWaiting } from "../../store/queue/insert-waiting.ts";
import { sealedOverhead } from "../../store/sealer.ts";
import type { Store } from "../../store/store.ts";
import { chunkLines, type Chunks } from "./chunk-lines.ts";
import { readExportedLine, type ImportedEntry } from "./import-line.ts";

/** @deprecated What became of the lines of an export. */
export interface ImportSummary {
  readonly lines: number;
  readonly imported: number;
  /** Already here: imported before, exported from here, or open with the same body. */
  readonly known: number;
  /** Applied here, with the same payload. */
  readonly applied: number;
  /** Decided about before the export. These are not imported. */
  readonly decided: number;
}

/** @deprecated The options of `quarantine.import`. */
export interface ImportOptions {
  /** Only checks the lines. Default false. */
  readonly check?: boolean | undefined;
  /** Default 256 MiB. */
  readonly maxLineBytes?: number | undefined;
}

type Outcome = "imported" | "known" | "applied";

/** Two imports must not both find that an entry is missing. */
const lockSql = "select pg_advisory_xact_lock(hashtextextended('transactional-inbox import', 0))::text";

const appliedSql = `
select exists (select from inbox.ledger m
                where m.digest = $1::text::uuid and m.processed_at is not null and m.fingerprint = decode($2::text, 'hex'))`;

/** Purged entries count, too. An export has times in milliseconds. */
const countSql = (same: string): string => `
select count(distinct q.id)::int from inbox.any_entry q
 where ${same} and q.queue = $2::text and q.fingerprint = decode($3::text, 'hex')
   and date_trunc('milliseconds', q.first_failed_at) = $4::text::timestamptz`;

const insertSql = `
insert into inbox.quarantine
  (position, queue, digest, tenant, producer, message_id, raw_identity, message_key, message_type, payload_bytes, fingerprint,
   fingerprint_mode, code, error, error_shape, error_group, attempts, deliveries, handler_version, first_failed_at, last_failed_at)
values ($1::text::bigint, $2::text, $3::text::uuid, $4::text, $5::text, $6::text, $7::text, $8::text, $9::text, $10::int,
        decode($11::text, 'hex'), $12::text, $13::text, $14::text, $15::text, $16::text, $17::int, $18::int, $19::text,
        $20::text::timestamptz, $21::text::timestamptz)
on conflict (digest, fingerprint) where status = 'open' and digest is not null do nothing
returning id`;

/** Imports each line in a transaction. After a crash or a refused line, importing the same file again takes the rest. */
export async function importEntries(
  store: Store,
  chunks: Chunks,
  { check = false, maxLineBytes = 2 ** 28 }: ImportOptions,
): Promise<ImportSummary> {
  const counts = { lines: 0, imported: 0, known: 0, applied: 0, decided: 0 };
  const twins = new Map<string, Set<string>>();

  /** Equal messages without ids may be two payments. Counts those that the file has had so far. */
  function copiesOf({ id, identity, consumer, fingerprint, firstFailedAt }: ImportedEntry): number {
    if (identity !== undefined) return 1;
    const key = hash("sha256", JSON.stringify([consumer, fingerprint, firstFailedAt]));
    const ids = (twins.get(key) ?? new Set<string>()).add(id);
    twins.set(key, ids);
    return ids.size;
  }

  for await (const line of chunkLines(chunks, maxLineBytes)) {
    counts.lines++;
    const entry = readExportedLine(line);
    if (entry === "decided") counts.decided++;
    else if (!check) counts[await importEntry(store, entry, copiesOf(entry))]++;
  }
  return counts;
}

const importEntry = (store: Store, entry: ImportedEntry, copies: number): Promise<Outcome> =>
  transaction<Outcome>(store, async (connection) => {
    const { identity, fingerprint, consumer } = entry;
    void connection.rows(lockSql);
    const same = identity ? "q.digest = $1::text::uuid" : "q.digest is null and $1::text is null";
    const values = [identity?.digest, consumer, fingerprint.digest, entry.firstFailedAt.toISOString()];
    if ((await onlyValue<number>(connection.rows(countSql(same), values))) >= copies) return "known";
    const { position } = await reserve(
      connection,
      entry,
      identity && { ...identity, fingerprint, sentAt: undefined },
    );
    if (await onlyValue<boolean>(connection.rows(appliedSql, [identity?.digest, fingerprint.digest])))
      return undone("applied");
    return (await insert(connection, entry, position)) ? "imported" : undone("known");
  });

/** Resolves with false if the same payload of the message is open already. */
async function insert(connection: Connection, entry: ImportedEntry, position: string): Promise<boolean> {
  const { sealer } = connection;
  const { identity, fingerprint, consumer, key, type, time, code, attempts, sealed } = entry;
  const body = sealed ?? (await sealer.seal({ consumer, digest: identity?.digest }, entry));
  const bytes = Math.max(0, (body.payload?.byteLength ?? 0) - (body.keyId === null ? 0 : sealedOverhead));
  const text = await sealer.openText(entry.error);
  const error = text === entry.error ? await sealer.sealText(text) : entry.error;
  const { shape, group } = errorShape(code, text);
  const { digest, tenant, producer, id } = identity ?? {};
  const who = [consumer, digest, tenant, producer, id, entry.rawIdentityText];
  const what = [key, type, bytes, fingerprint.digest, fingerprint.mode];
  const why = [
    code,
    error,
    await sealer.sealText(shape),
    group,
    attempts,
    entry.deliveries,
    entry.handlerVersion,
  ];
  const when = [entry.firstFailedAt.toISOString(), entry.lastFailedAt.toISOString()];
  if ((await connection.rows(insertSql, [position, ...who, ...what, ...why, ...when])).length === 0)
    return false;
  const failure = { delayMs: undefined, holdsKey: false, attempts, deferrals: 0, code, error };
  await insertWaiting(connection, {
    position,
    consumer,
    message: { ...identity, fingerprint, key, type, time },
    body,
    failure,
  });
  return true;
}
