import type { Identity } from "../../message/message.ts";
import { textArray } from "../array.ts";
import { onlyValue, query, type StoreCore } from "../connection.ts";
import { noJitSql } from "../drivers/driver.ts";
import { inSchema } from "../in-schema.ts";
import { readCursor } from "../read-cursor.ts";
import { bucketCount, emptySums, type BucketSums } from "./bucket-sums.ts";
import { ignoredVersion } from "../ledger/ignored.ts";

/** Which applied messages of a consumer are compared. */
export interface AppliedFilter {
  readonly consumer: string;
  readonly producers: readonly string[];
  readonly tenant: string | undefined;
  /** By the time they were applied, by the clock of the consumer's database. */
  readonly since: Date | undefined;
  readonly until: Date;
}

export interface AppliedRow extends Identity {
  readonly digest: string;
  readonly appliedAt: Date;
}

/** A scan of the ledger, because every claim would have to write another index. A brin index on processed_at is used if you make one. */
const matches = `
       m.consumer = $1::text and m.producer = any ($2::text::text[]) and ($3::text is null or m.tenant = $3::text)
   and m.processed_at >= $4::text::timestamptz and m.processed_at < $5::text::timestamptz
   and m.handler_version <> '${ignoredVersion}'`;

const bucket = "get_byte(uuid_send(m.digest), 0) * 256 + get_byte(uuid_send(m.digest), 1)";

/** Sums of bigint are exact. */
const sumSql = (payloads: boolean): string => `
select bucket, count(*)::int as count,
       sum(('x' || substr(salted, 1, 16))::bit(64)::bigint)::text as high,
       sum(('x' || substr(salted, 17, 16))::bit(64)::bigint)::text as low
  from (select ${bucket} as bucket,
               encode(sha256(decode($6::text, 'hex') || uuid_send(m.digest)${
                 payloads
                   ? ` || convert_to(m.fingerprint_mode, 'UTF8') || decode('00', 'hex') || m.fingerprint`
                   : ""
               }), 'hex') as salted
          from inbox.ledger m
         where ${matches} offset 0) as rows
 group by bucket`;

const sumIdsSql = sumSql(false);
const sumPayloadsSql = sumSql(true);

/** $6 has a bit for each bucket. */
const rowsSql = `
select replace(m.digest::text, '-', '') as digest, m.tenant, m.producer, m.message_id as id, m.processed_at as "appliedAt"
  from inbox.ledger m
 where ${matches} and get_bit(decode($6::text, 'hex'), ${bucket}) = 1`;

const valuesOf = ({ consumer, producers, tenant, since, until }: AppliedFilter): readonly unknown[] => [
  consumer,
  textArray(producers),
  tenant,
  since?.toISOString() ?? "-infinity",
  until.toISOString(),
];

interface SumRow {
  readonly bucket: number;
  readonly count: number;
  readonly high: string;
  readonly low: string;
}

/** The sums of applied messages, the same as `createAdder` computes. */
export async function sumApplied(
  store: StoreCore,
  filter: AppliedFilter,
  { salt, payloads }: { readonly salt: Uint8Array; readonly payloads: boolean },
): Promise<BucketSums> {
  const values = [...valuesOf(filter), Buffer.from(salt).toString("hex")];
  const sums = emptySums();
  for (const row of await query<SumRow>(store, payloads ? sumPayloadsSql : sumIdsSql, values)) {
    sums.counts[row.bucket] = row.count;
    sums.high[row.bucket] = BigInt.asUintN(64, BigInt(row.high));
    sums.low[row.bucket] = BigInt.asUintN(64, BigInt(row.low));
  }
  return sums;
}

/** The applied messages of some buckets. `buckets` has a 1 for each of them. */
export async function* readApplied(
  store: StoreCore,
  filter: AppliedFilter,
  buckets: Uint8Array,
): AsyncGenerator<readonly AppliedRow[]> {
  const connection = await store.connect();
  try {
    await connection.query("begin read only");
    // All rows are read, so the plan must not favour the first ones.
    await connection.query("set local cursor_tuple_fraction = 1");
    await connection.query("set local DateStyle = ISO");
    void connection.query(noJitSql);
    const values = [...valuesOf(filter), bitsOf(buckets).toString("hex")];
    yield* readCursor<AppliedRow>(connection, inSchema(rowsSql, store.schema), values);
    await connection.query("rollback");
  } finally {
    // Closes the connection if a transaction is still open on it.
    connection.release();
  }
}

/** As `get_bit` reads them: the lowest bit of the first byte is bucket 0. */
function bitsOf(buckets: Uint8Array): Buffer {
  const bits = Buffer.alloc(bucketCount / 8);
  for (let at = 0; at < bucketCount; at++) if (buckets[at] === 1) bits[at >> 3]! |= 1 << (at & 7);
  return bits;
}

/** By primary keys. */
const withoutIdsSql = `
select exists (select from inbox.entity where consumer = $1::text) or exists (select from inbox.log_owner where consumer = $1::text)`;

/** Whether a consumer protects some messages by versions or offsets, which leave no ids. */
export const appliesWithoutIds = (store: StoreCore, consumer: string): Promise<boolean> =>
  onlyValue(query(store, withoutIdsSql, [consumer]));
