import { benchBesideTraffic, type BulkCommand } from "./beside-traffic.ts";

// What `inbox history resend` costs beside live traffic. No relay runs, so this is the time to count and to queue.

/** The rows that a relay leaves behind for $1 effects of 400 bytes. */
const fillSql = `
with sent as (
  select n, digest_of('>partner', '', 'shop', n::text) as digest, now() - interval '1 day' + n * interval '1 millisecond' as at
    from generate_series(1, $1::int) n
), ids as (
  insert into effect (digest, position, requested_at, fingerprint) select digest, -n, at, '' from sent
), attempts as (
  insert into attempt (at, position, digest, queue, outcome) select at, -n, digest, '>partner', 'sent' from sent
)
insert into inbox_history
  (digest, handled_at, outcome, consumer, source, tenant, producer, message_id, message_key, message_type, handler_version,
   fingerprint_mode, fingerprint, headers, payload)
select digest, at, 'sent', '>partner', 'shop', '', 'shop', n, 'order-' || n % 1000, 'shipped', '', '', '', '{}', repeat('7', 400)::bytea
  from sent`;

const resend: BulkCommand = {
  config: "bench/peak-memory.ts",
  table: "inbox_history",
  traffic: { payload: "{}" },
  async fill({ pool, rows }) {
    await pool.query("select declare_history('>partner', 'shop', $1, 'shop', true)", [30 * 86_400_000]);
    await pool.query(fillSql, [rows]);
  },
  args: (rows) => ["history", "resend", "--destination", "partner", "--at-most", String(rows)],
  async isDone({ pool, rows }) {
    const counted = await pool.query<{ count: number }>("select count(*)::int from waiting");
    return counted.rows[0]!.count === rows;
  },
};

/** Exits with 3 if a figure is missed. */
export const benchResend = ({ rows }: { readonly rows: number }): Promise<void> =>
  benchBesideTraffic(resend, rows);
