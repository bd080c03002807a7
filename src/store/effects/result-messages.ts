// The SQL function `report_effect` stores the message about an effect's fate, whichever release ends the effect. SQL has neither the whole
// result nor the payload keys, so the process that has them writes the body again before the commit.
import { InboxError } from "../../errors.ts";
import { computeFingerprint } from "../../message/fingerprint.ts";
import type { Identity } from "../../message/message.ts";
import { bodyArray, byteaArray, hexArray, nullableTextArray, numberArray, textArray } from "../array.ts";
import { onlyValue, type Connection } from "../connection.ts";
import { hexOf } from "../digest-sql.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { encryptsSql } from "../queue/route-names.ts";

/** A relay holds the results of up to 1,000 effects, and writes them in one transaction. */
export const maxResultBytes: number = 256 * 1024;

/** What the message about a sent effect says of its result. */
export interface KeptResult {
  /** `result`: the result itself. `resultText`: a response that is not JSON. `resultError`: why the result is missing. */
  readonly field: "result" | "resultText" | "resultError";
  readonly json: string;
}

/** An effect that this transaction has ended as sent. */
export interface SentResult extends Identity {
  readonly position: string;
  readonly result: KeptResult;
}

/** By primary keys. The message has the longer id if the effect's id was taken. A conflict has no message. */
const messagesSql = `
select distinct on (e.n) e.n::int as n, ${hexOf("w.digest")} as digest, w.position::text as "position", w.queue as consumer, w.message_key as "key"
  from unnest($2::text::text[], $3::text::text[], $4::text::text[], $5::text::bigint[]) with ordinality as e (tenant, producer, id, position, n)
 cross join (select distinct r.consumer from inbox.result_route r where r.queue = $1::text) r
 cross join lateral unnest(array[e.id, e.id || '#' || e.position]) as i (id)
 cross join lateral (select m.position from inbox.message m
                      where m.digest = inbox.digest_of(r.consumer, e.tenant, $1::text || '@' || e.producer, i.id) offset 0) m
 cross join lateral (select w.* from inbox.waiting w where w.position = m.position offset 0) w
 where w.message_type = 'effect-result'
   and e.position = (select f.position from inbox.effect f where f.digest = inbox.digest_of($1::text, e.tenant, e.producer, e.id))
 order by e.n, w.position desc`;

interface MessageRow {
  readonly n: number;
  readonly digest: string;
  readonly position: string;
  readonly consumer: string;
  readonly key: string | undefined;
}

/** By primary keys. */
const bodiesSql = `
update inbox.waiting w set headers = v.headers, payload = v.payload, payload_key_id = v.key_id, fingerprint = v.fingerprint
  from (select * from unnest($1::text::bigint[], $2::text::text[], $3::text::bytea[], $4::text::text[], $5::text::bytea[]) offset 0)
    as v (position, headers, payload, key_id, fingerprint)
 where w.position = any (array[v.position]) and w.position = any (array(select unnest($1::text::bigint[])))`;
const fingerprintsSql = `
update inbox.message m set fingerprint = v.fingerprint
  from (select * from unnest($1::text::uuid[], $2::text::bytea[]) offset 0) as v (digest, fingerprint)
 where m.digest = any (array[v.digest]) and m.digest = any (array(select unnest($1::text::uuid[])))`;

/** These statements are planned each time, often for tables that look empty. */
const byIndexSql = "set local enable_seqscan = off";

const headers = { "content-type": "application/json" };

/** Writes results into the messages that this transaction has stored for their effects. */
export async function addResults(
  tx: Connection,
  destination: string,
  effects: readonly SentResult[],
): Promise<void> {
  if (effects.length === 0) return;
  void tx.rows(byIndexSql);
  const rows = await tx.rows<MessageRow>(messagesSql, [
    destinationQueue(destination),
    textArray(effects.map(({ tenant }) => tenant)),
    textArray(effects.map(({ producer }) => producer)),
    textArray(effects.map(({ id }) => id)),
    numberArray(effects.map(({ position }) => position)),
  ]);
  const bodies = await Promise.all(
    rows.map(async ({ n, consumer, digest, key = null }) => {
      const { id, result } = effects[n - 1]!;
      // The result stays text, so that no integer is rounded.
      const head = JSON.stringify({ destination, id, key, outcome: "sent" }).slice(0, -1);
      const payload = Buffer.from(`${head},"${result.field}":${result.json}}`);
      const stored = await tx.sealer.seal({ consumer, digest }, { headers, payload });
      return { ...stored, fingerprint: computeFingerprint("b", payload).digest };
    }),
  );
  const fingerprints = byteaArray(bodies.map(({ fingerprint }) => fingerprint));
  void tx.rows(bodiesSql, [
    numberArray(rows.map(({ position }) => position)),
    textArray(bodies.map((body) => body.headers)),
    bodyArray(bodies.map(({ payload }) => payload)),
    nullableTextArray(bodies.map(({ keyId }) => keyId)),
    fingerprints,
  ]);
  await tx.rows(fingerprintsSql, [hexArray(rows.map(({ digest }) => digest)), fingerprints]);
}

/** It needs a statement of its own, because on Citus a shard cannot call the function. */
const routeSql =
  "select r.consumer from inbox.result_route_of($1::text::bigint) r where r.source is not null";

/** By primary key. */
const effectSql = `
select substr(w.queue, 2) as destination, w.tenant, w.producer, w.message_id as id from inbox.waiting w where w.position = $1::text::bigint`;

const reportSql = "select inbox.report_effect($1::text::bigint, 'sent', true, null)";

/**
 * Stores the message that says that a quarantined effect has arrived, if it has a result route. Call it once, with its entry locked,
 * before you end the effect. Rejects with `payload-key-missing` if the result would be stored without the consumer's encryption.
 */
export async function reportArrived(
  tx: Connection,
  position: string,
  resultJson: string | undefined,
): Promise<void> {
  const consumer = await onlyValue<string | undefined>(tx.rows(routeSql, [position]));
  if (consumer === undefined) return;
  await tx.rows(reportSql, [position]);
  if (resultJson === undefined) return;
  if (!tx.sealer.seals && (await onlyValue(tx.rows(encryptsSql, [consumer]))) === true)
    throw new InboxError(
      "payload-key-missing",
      "The consumer encrypts its results. Run this with its module: --module FILE.",
    );
  const [effect] = await tx.rows<Identity & { readonly destination: string }>(effectSql, [position]);
  await addResults(tx, effect!.destination, [
    { ...effect!, position, result: { field: "result", json: resultJson } },
  ]);
}
