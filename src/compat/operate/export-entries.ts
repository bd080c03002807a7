import { oneOf } from "../../options/known-options.ts";
import type { AdminOptions } from "../../operate/admin-types.ts";
import { createRedaction } from "../../operate/redact.ts";
import { showPayload } from "../../operate/shown-body.ts";
import { query } from "../../store/connection.ts";
import type { QuarantineFilter } from "../../store/quarantine/quarantine-filter.ts";
import { storedBody, type BodyRow } from "../../store/sealer.ts";
import { oldRow, type OldRow } from "./entries.ts";
import { Side } from "./side.ts";

/** The version of the format of a line. */
export const exportVersion = 1;

/** @deprecated `stored`: encrypted bodies stay encrypted. `open`: as they arrived. `redacted`: cannot be imported. */
export type ExportedBodies = "stored" | "open" | "redacted";

/** By primary keys. A retried entry has no body any more once its message is applied. */
const storedSql = `
select q.raw_identity as "rawIdentity", w.message_time as time, encode(q.fingerprint, 'hex') as fingerprint,
       q.fingerprint_mode as "fingerprintMode", q.error, replace(q.digest::text, '-', '') as digest,
       coalesce(q.original_headers, w.headers, '{}') as headers,
       encode(coalesce(q.original_payload, w.payload), 'hex') as "payloadHex", coalesce(q.original_key_id, w.payload_key_id) as "keyId"
  from inbox.quarantine q
  left join inbox.waiting w on w.position = q.position and q.status <> 'repaired' and (q.status = 'open' or w.fingerprint = q.fingerprint)
                           and w.digest is not distinct from q.digest
 where q.id = $1::text::bigint`;

interface StoredRow extends BodyRow {
  readonly digest: string | undefined;
  readonly error: string;
}

/** Yields a line of JSON for each entry, oldest first. Holds one body at a time. */
export async function* exportEntries(
  { store, redact, redactHeaders }: AdminOptions,
  filter: QuarantineFilter,
  wanted: ExportedBodies,
): AsyncGenerator<string> {
  const redaction = createRedaction({ redact, redactHeaders });
  const bodies = oneOf("bodies", wanted, ["stored", "open", "redacted"]);

  async function lineOf(row: OldRow, storedRow: StoredRow): Promise<object> {
    const { digest, error, headers, payloadHex, keyId, ...facts } = storedRow;
    const line = { inboxQuarantine: exportVersion, ...row, ...facts };
    const stored = storedBody({ headers, payloadHex, keyId });
    // An error may quote the body, so it stays encrypted with it.
    if (bodies === "stored" && keyId !== undefined)
      return { ...line, error, sealed: { keyId, headers, payload: base64(stored.payload) } };
    const open = await store.sealer.open({ consumer: row.consumer, digest }, stored);
    if (bodies !== "redacted") return { ...line, headers: open.headers, payload: base64(open.payload) };
    return {
      ...line,
      headers: redaction.headers(open.headers),
      redacted: showPayload(redaction, open.payload),
    };
  }

  const side = new Side(store, "messages");
  let after: string | undefined;
  do {
    const rows = await side.list({ ...filter, after, first: "oldest", limit: 500 });
    for (const row of rows) {
      const [stored] = await query<StoredRow>(store, storedSql, [row.id]);
      // It may have been purged meanwhile.
      if (stored !== undefined) yield `${JSON.stringify(await lineOf(oldRow(row), stored))}\n`;
    }
    after = rows.at(-1)?.id;
  } while (after !== undefined);
}

const base64 = (payload: Uint8Array | null): string | null =>
  payload && Buffer.from(payload).toString("base64");
