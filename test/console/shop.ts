import type pg from "pg";
import type { MessageHandler } from "../../src/inbox/handler.ts";
import { testOutbox } from "../support/outbox.ts";
import { errorShape } from "../../src/store/error-shape.ts";
import { entryId, put, type TestStore } from "../operate/quarantine/support.ts";
import { keepLog } from "../support/log.ts";
import { TestRoute } from "../support/route.ts";

export const code = "handler-rejected";

/** Messages `pay-20001` and so on of `accounting` that failed within the last hour, and later ones that wait behind them. */
export async function failMany(
  pool: pg.Pool,
  {
    failed,
    behind = 0,
    error = "no account 17",
    name = "pay",
  }: { failed: number; behind?: number; error?: string; name?: string },
): Promise<void> {
  const { shape, group } = errorShape(code, error);
  await pool.query(
    `with blocks as materialized (
       select new_positions($1::int + $2::int) as blocks
     ), e as materialized (
       select position_in(blocks, i) as position, $6 || '-' || 20000 + i as id, 'cust-' || i % $1::bigint as key, i <= $1::bigint as failed,
              now() - interval '58 minutes' + i * interval '48 minutes' / ($1::int + $2::int) as at
         from blocks, generate_series(1, $1::bigint + $2::bigint) i
     ), m as (
       insert into message
         (digest, position, stored_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version)
       select digest_of('accounting', '', 'shop', id), position, at, 'accounting', '', 'shop', id, '', 'b', '3' from e
     ), k as (
       insert into parked_key (queue, tenant, message_key, slot, due_at)
       select distinct 'accounting', '', key, slot_of(key, null), 'infinity'::timestamptz from e
       on conflict do nothing
     ), w as (
       insert into waiting (position, stored_at, state, holds_key, queue, slot, digest, tenant, producer, message_id, message_key,
                            headers, payload, fingerprint, fingerprint_mode)
       select position, at, case when failed then 'quarantined' else 'behind' end, true, 'accounting', slot_of(key, null),
              digest_of('accounting', '', 'shop', id), '', 'shop', id, key, '{}',
              convert_to('{"id":"' || id || '","customer":"' || key || '","amount":1249}', 'utf8'), '', 'b' from e
     )
     insert into quarantine (position, queue, digest, tenant, producer, message_id, message_key, fingerprint, fingerprint_mode,
                             code, error, attempts, first_failed_at, last_failed_at, error_group, error_shape, payload_bytes)
     select position, 'accounting', digest_of('accounting', '', 'shop', id), '', 'shop', id, key, '', 'b', '${code}', $3, 1, at, at,
            $4, $5, 60
       from e where failed order by position`,
    [failed, behind, error, group, shape, name],
  );
}

const consumers = { accounting: 1284, loyalty: 401, orders: 846, refunds: 14, stock: 3920 };

/** What five consumers did in six hours: some failures in accounting, and duplicates everywhere. */
const work = (pool: pg.Pool): Promise<unknown> =>
  pool.query(
    `insert into tally (minute, consumer, producer, outcome, messages)
     select date_trunc('minute', now()) - m * interval '1 minute', c.name, 'shop', o.name,
            greatest(1, (c.rate * o.share * case when m = 0 then extract(second from now()) / 60 else 1 end
                         * (1 + 0.25 * sin(m / 45.0 + c.rate)))::int)
       from generate_series(0, 359) m
      cross join unnest($1::text[], $2::int[]) as c (name, rate)
      cross join (values ('applied', 1.0), ('duplicate', 0.01), ('rejected', 0.07)) as o (name, share)
      where o.name <> 'rejected' or (c.name = 'accounting' and m between 10 and 58)`,
    [Object.keys(consumers), Object.values(consumers)],
  );

const processes = (pool: pg.Pool): Promise<unknown> =>
  pool.query(
    `with s (consumer, source) as (
       values ('accounting', 'payments'), ('orders', 'orders'), ('stock', 'stock.*')
     ), w as (
       insert into worker (id, queue, source, lease_until, report)
       select gen_random_uuid(), queue, '', now() + interval '30 seconds', report::jsonb
         from unnest($1::text[], $2::text[]) as q (queue, report)
       union all
       select gen_random_uuid(), consumer, source, now() + interval '30 seconds', null from s
     )
     insert into source (consumer, source, since, caught_up_at, advanced_at, every_ms)
     select consumer, source, now() - interval '40 days', now() - interval '1 second', now() + interval '1 day', 10000
       from s`,
    [
      [...Object.keys(consumers), ">email", ">ledger"],
      [
        ...Object.keys(consumers).map(() => null),
        '{"pausedForMs":33000,"lastSentMs":1020000,"lastError":"503 Service Unavailable"}',
        '{"lastSentMs":400}',
      ],
    ],
  );

/** Most messages of `accounting` are payments, and every twentieth is a refund. */
const routes = (pool: pg.Pool): Promise<unknown> =>
  pool.query(
    `insert into declared_route (consumer, source, route) values ('accounting', 'payments', 'payments'), ('accounting', 'refunds', 'refunds');
     update waiting set source = case when message_id like 'pay-2%' and right(message_id, 2)::int % 20 = 0 then 'refunds' else 'payments' end
      where queue = 'accounting'`,
  );

/** A shop on a bad night: 4,000 failed payments, a few other problems, and a mail server that is down. */
export async function badNight({ store, pool, admin }: TestStore): Promise<void> {
  await work(pool);
  await processes(pool);
  await failMany(pool, { failed: 4_000, behind: 312 });
  const card = (number: string, amount: string): string =>
    `{"id":"pay-9","customer":"cust-2093","amount":${amount},"currency":"EUR","card":{"number":"${number}","expires":"2028-04"}}`;
  const invalid = {
    code: "attempts-exhausted",
    error: 'invalid input syntax for type bigint: "1249,00"',
    attempts: 5,
  };
  await put(store, "pay-9", {
    ...invalid,
    key: "cust-2093",
    payload: card("4111 1111 1111 1111", '"1249,00"'),
  });
  await put(store, "pay-9", {
    code: "payload-conflict",
    error: "Its id arrived before with another payload.",
    key: "cust-2093",
    payload: card("4111 1111 1111 1111", "124900"),
  });
  for (const id of ["pay-3", "pay-4"])
    await put(store, id, { code: "late", error: "It was sent before the ids that are kept." });
  await put(store, "", {
    named: false,
    code: "no-identity",
    error: "The message has no id.",
    payload: '{"amount":5}',
  });
  // One that failed, was retried, and was applied.
  const inbox = new TestRoute({ store, consumer: "accounting", formerNames: [""], logger: keepLog().logger });
  await put(store, "pay-1", { error: "no account 16" });
  await admin.decide("retry", await entryId(store, "pay-1"), { by: "ann", why: "Account 16 was opened" });
  const handle: MessageHandler = (_message, { outbox }) => {
    outbox.send({ destination: "ledger", json: { amount: 5 } });
  };
  await inbox.work(handle, { untilDrained: true }).finished;
  await routes(pool);
  const client = await pool.connect();
  const outbox = testOutbox({ store, producer: "orders" });
  await client.query("begin");
  for (let i = 0; i < 18; i++)
    await outbox.send(client, {
      id: `receipt/${i}`,
      destination: "email",
      json: { order: i },
      key: `cust-${i % 3}`,
    });
  await client.query("commit");
  client.release();
}
