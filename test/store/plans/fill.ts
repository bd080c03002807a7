import type pg from "pg";
import { smallTables } from "../../../src/store/drivers/kept-plans.ts";

/** The consumer and the destination that have the burst. */
export const busy = "busy";

/** Rising digests are the quickest to insert. */
const digestFrom = (first: string): string => `('${first}' || lpad(n::text, 31, '0'))::uuid`;
const digest = digestFrom("a");
const position = "base + n";

/** Half of the rows, most of them ready. Of the others, some are in each other state, so that the partial indexes grow. Long keys make `waiting_line` deeper than the primary key. */
const waiting = (queue: string, sign: string): string => `
insert into waiting (position, digest, queue, slot, tenant, producer, message_id, message_key, headers, fingerprint, fingerprint_mode,
                     state, due_at, holds_key, last_code, source)
select ${position} ${sign}, ${digest}, '${queue}', slot_of('key ' || n, null), '', 'filler', n, rpad('key ' || n, 150, '.'), '{}', '', 'b', s.state,
       case when s.state = 'scheduled' then now() + interval '1 day' end, s.state <> 'ready',
       case when s.state = 'scheduled' then 'handler-failed' end, '${queue === busy ? busy : ""}'
  from numbers, lateral (select case n % 10 when 0 then 'scheduled' when 1 then 'behind' else 'ready' end as state) s
 where n <= size / 2`;

const message = (table: string, id: string, rest: string): string => `
insert into ${table} (digest, consumer, tenant, producer, message_id, fingerprint_mode, handler_version, fingerprint, position, processed_at)
select ${id}, '${busy}', '', 'filler', n, 'b', '', '', ${rest} from numbers`;

/** For each table that grows, statements that insert a row for each row of `numbers`. */
const fillers: Readonly<Record<string, readonly string[]>> = {
  waiting: [waiting(busy, ""), waiting(`>${busy}`, "+ size")],
  message: [message("message", digest, `${position}, null`)],
  message_closed: [message("message_closed", digestFrom("b"), "null, now()")],
  effect: [
    `insert into effect (digest, position, fingerprint) select ${digest}, ${position} + size, '' from numbers`,
  ],
  replacement: [`insert into replacement select ${digest}, '2001-01-01' from numbers`],
  timer: [`insert into timer (digest, run_digest) select ${digest}, ${digest} from numbers`],
  effect_key: [`insert into effect_key select ${digest}, ${digest}, ${digest}, false from numbers`],
  effect_bundle: [
    `insert into effect_bundle select ${position} + 2 * size, now(), '>bundled', 1, '{""}', '{filler}', array[n]::text, '{null}', '{null}', '{null}', '{"{}"}', '{null}' from numbers`,
  ],
  attempt: [
    `insert into attempt (digest, queue, outcome, awaited)
     select ${digestFrom("c")}, 'filler', 'failed', case when n % 200 = 0 then ${digest} end from numbers`,
  ],
  parked_key: [
    `insert into parked_key select '${busy}', '', 'parked ' || n, n % 64, 'infinity' from numbers`,
  ],
  cancellation: [
    `insert into cancellation select ${digest}, n, '>cancelled', n % 64, false, '', null from numbers`,
  ],
  quarantine: [
    `insert into quarantine (position, digest, message_id, first_failed_at, attempts, payload_bytes, queue, fingerprint, fingerprint_mode, code, error, error_shape, error_group)
     select -n, ${digestFrom("d")}, n, now(), 1, 0, 'filler', '', 'b', '', '', '', '' from numbers`,
  ],
  decided_entry: [
    `insert into decided_entry (id, decided_at, first_failed_at, digest, queue, status, code, fingerprint, fingerprint_mode)
     select -n, now(), now(), ${digestFrom("e")}, 'filler', 'discarded', '', '', 'b' from numbers`,
  ],
  decision: [
    `insert into decision (kind, queue, decided_by, reason, subject, finished_at) select 'retry', 'filler', '', '', '{}', now() from numbers`,
  ],
  response: [
    `insert into response (digest, consumer, status, headers, body) select ${digest}, '${busy}', 200, '{}', '' from numbers`,
  ],
  inbox_history: [
    `insert into inbox_history
     select ${digest}, now() - n * interval '1 second', 'applied', 'filler', 'filler', 'tenant ' || n % 100, 'filler', n, 'key ' || n,
            'type ' || n % 10, null, '1', 'b', '', null, '{}', '' from numbers`,
  ],
  entity: [`insert into entity select 1, '${busy}', '', n from numbers`],
  confirmation: [`insert into confirmation select ${digest}, '""' from numbers`],
  unsorted_queue: [`insert into unsorted_queue select '>filler', ${digest} from numbers`],
  replayed: [`insert into replayed select ${digest}, '', 'b' from numbers`],
};

/** These are not filled. They grow with the time or the tenants, or by a row for 16 pages of ids. */
const slowlyGrowing = ["ledger_stretch", "rate", "route_tally", "stretch", "tally"];

export const filledTables: readonly string[] = Object.keys(fillers);

/** The tables of the schema that are neither filled nor known to stay small. */
export const unknownTables = (tables: readonly string[]): readonly string[] =>
  tables.filter((name) => ![...filledTables, ...slowlyGrowing, ...smallTables].includes(name));

/** Inserts so many rows into each table that grows. */
export async function fill(pool: pg.Pool, size: number): Promise<void> {
  const { rows } = await pool.query<{ base: string }>("select nextval('position') as base");
  const base = Number(rows[0]!.base);
  await pool.query("select setval('position', $1)", [base + 1024 * Math.ceil((3 * size) / 1024 + 1)]);
  const numbers = `with numbers as (select n, ${base}::bigint as base, ${size} as size from generate_series(1, ${size}) n)`;
  for (const statement of Object.values(fillers).flat()) await pool.query(`${numbers} ${statement}`);
}
