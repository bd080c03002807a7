import { ignore, invalidOption } from "../../errors.ts";
import { fingerprintMode, type FingerprintMode, type FingerprintOptions } from "../../message/fingerprint.ts";
import { showValue } from "../../util/show-value.ts";
import type { DriverConnection } from "../../store/drivers/driver.ts";
import { driverFor } from "../../store/drivers/detect.ts";
import { inSchema } from "../../store/in-schema.ts";
import { readCursor } from "../../store/read-cursor.ts";
import type { Store } from "../../store/store.ts";
import { refused, sentMessage, type SentFields } from "./sent-fields.ts";
import type { SentDefaults, SentMessage, SentReading, SentSource, TimeRange } from "./sent.ts";
import { anything, aText, checkOptions, required } from "../../util/options/option-rules.ts";
import { ignoredDigestSql, ignoredVersion } from "../../store/ledger/ignored.ts";

export interface SentQueryOptions extends SentDefaults {
  /** The name of the list in errors and reports. Default `query`. */
  readonly name?: string | undefined;
  /** How the consumer compares payloads, if the query returns them. Default `{ by: "json" }`. */
  readonly fingerprint?: FingerprintOptions | undefined;
}

const connectTimeoutMs = 5_000;
// Not "infinity": postgres.js turns every time into a Date.
const firstTime = "0001-01-01T00:00:00.000Z";
const lastTime = "9999-12-31T23:59:59.999Z";

/** The columns of a query, as text. */
interface Row extends SentFields {
  readonly payload: string | undefined;
  /** As PostgreSQL writes a bytea: `\\x` and hex digits. */
  readonly payloadHex: string | undefined;
}

/**
 * Reads the rows of your query as JSON, so that its columns can have any type: a bigint keeps its digits, and a time its zone. The span comes
 * first, so that `$1` and `$2` are times with a zone wherever your query uses them.
 */
const wrap = (query: string): string => `
with inbox_range as (select $1::timestamptz as since, $2::timestamptz as until)
select j->>'id' as id, j->>'producer' as producer, j->>'tenant' as tenant, j->>'time' as time,
       j->>'fingerprint' as fingerprint, j->>'fingerprint_mode' as "fingerprintMode", j->>'payload' as payload,
       j->>'payload_bytes' as "payloadHex"
  from (select to_jsonb(sent) as j
          from (
${query}
) as sent) as rows`;

/**
 * What was sent, from a query: over an outbox table, an event store, or anything else in PostgreSQL. Columns: `id`, and if there are any
 * `producer`, `tenant`, `time` (timestamptz), and `payload` (text) or `payload_bytes` (bytea), or `fingerprint` (64 hex digits) with
 * `fingerprint_mode`. Others are ignored. `$1` and `$2` are the time span, so that the query can use an index:
 * `where sent_at >= $1 and sent_at < $2`. It runs in a read-only transaction, which sees one state of the database until the comparison ends.
 */
export function sentQuery(pool: unknown, query: string, options: SentQueryOptions = {}): SentSource {
  checkOptions("sentQuery: ", options, {
    name: aText,
    fingerprint: anything,
    producer: aText,
    tenant: aText,
  });
  if (typeof query !== "string" || query.trim() === "") {
    throw invalidOption(`query must be a select statement; got ${showValue(query)}.`);
  }
  const driver = driverFor(pool);
  return fromRows({
    name: options.name ?? "query",
    connect: () => driver.connect(connectTimeoutMs),
    // People paste queries with a semicolon at the end.
    select: wrap(query.trim().replace(/;\s*$/, "")),
    values: [],
    defaults: options,
    mode: fingerprintMode(options.fingerprint),
  });
}

export interface SentInboxOptions {
  /** The consumer whose ledger is the list. */
  readonly consumer: string;
  /** Only messages of this producer. */
  readonly producer?: string | undefined;
}

/** One scan of the ledger. */
const ledgerSql = `
select message_id as id, producer, tenant, to_json(processed_at)#>>'{}' as time,
       encode(fingerprint, 'hex') as fingerprint, fingerprint_mode as "fingerprintMode", null::text as payload, null::text as "payloadHex"
  from inbox.ledger m
 where processed_at >= $1::timestamptz and processed_at < $2::timestamptz
   and consumer = $3::text and ($4::text is null or producer = $4::text)
   and (handler_version <> '${ignoredVersion}'
        or not exists (select from inbox.ledger taken where taken.digest = ${ignoredDigestSql("m.digest")} offset 0))`;

/**
 * What another consumer has applied, as if it had been sent to this one. `store` has the tables of that consumer, in this or another
 * database. The time of a message is when it was applied there.
 */
export function sentInbox(store: Store, options: SentInboxOptions): SentSource {
  checkOptions("sentInbox: ", options, { consumer: required(aText), producer: aText });
  const { consumer, producer } = options;
  return fromRows({
    name: `inbox of ${consumer}`,
    connect: () => store.connect(),
    select: inSchema(ledgerSql, store.schema),
    values: [consumer, producer ?? null],
    defaults: {},
    mode: "b",
  });
}

interface RowSource {
  readonly name: string;
  connect(): Promise<DriverConnection>;
  /** `$1` and `$2` are the time span. `values` follow. */
  readonly select: string;
  readonly values: readonly unknown[];
  readonly defaults: SentDefaults;
  /** How payloads are compared. */
  readonly mode: FingerprintMode;
}

const fromRows = (source: RowSource): SentSource => ({
  name: source.name,
  async open(): Promise<SentReading> {
    const connection = await source.connect();
    let open = true;
    const close = async (): Promise<void> => {
      if (!open) return;
      open = false;
      // Nothing was changed, so it does not matter how the transaction ends.
      await connection.query("rollback").catch(ignore);
      connection.release();
    };
    try {
      await connection.query("begin transaction isolation level repeatable read read only");
      // All rows are read, so the plan must not favour the first ones.
      await connection.query("set local cursor_tuple_fraction = 1");
      await connection.query("set local timezone = 'UTC'");
    } catch (error) {
      await close();
      throw error;
    }
    return { read: (range) => readRows(source, connection, range), close };
  },
});

async function* readRows(
  { name, select, values, defaults, mode }: RowSource,
  connection: DriverConnection,
  range: TimeRange,
): AsyncGenerator<SentMessage[]> {
  const span = [range.since?.toISOString() ?? firstTime, range.until?.toISOString() ?? lastTime];
  let number = 0;
  for await (const rows of readCursor<Row>(connection, select, [...span, ...values])) {
    yield rows.map((row) => {
      number += 1;
      const message = sentMessage({ ...row, payload: payloadOf(row) }, defaults, mode);
      if (typeof message === "string") throw refused(name, `row ${number}`, message);
      return message;
    });
  }
}

function payloadOf({ payload, payloadHex: hex }: Row): Uint8Array | string | undefined {
  if (hex?.startsWith("\\x")) return Buffer.from(hex.slice(2), "hex");
  return hex ?? payload ?? undefined;
}
