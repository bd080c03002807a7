// Generated handlers run through the inbox, and in a transaction each. The tables must be the same afterwards.
import assert from "node:assert/strict";
import { test } from "node:test";
import { statement, type MessageHandler } from "../../../src/index.ts";
import { testRandom } from "../../support/seed.ts";
import { listen, message, testInbox } from "../support.ts";

const tables = `
create table stock (id int primary key, amount bigint not null default 0 check (amount >= 0));
create table note (n int, says text);
create table audited (n int, says text default nullif(current_setting('app.user', true), ''));
create table signing (n int);
create table booking (n int, amount int);
create table history (key text, balance int, at timestamptz default now());
create table visit (key text, at timestamptz default now());
create table receipt (amount int, at_us bigint default extract(epoch from now()) * 1e6 unique);
create table voucher (amount int, reference text unique);
create table meter (id int primary key, ticks int default 0, at timestamptz default now());
create table parent (n int primary key);
create table child (n int references parent deferrable initially deferred);
create function sign_in(name text) returns text language sql as $$ select set_config('app.user', name, true) $$;
create function who() returns text language sql stable as $$ select nullif(current_setting('app.user', true), '') $$;
create function sign() returns trigger language plpgsql as $$ begin
  insert into note values (new.n, who()); perform sign_in('trigger ' || new.n); return new; end $$;
create trigger sign before insert on signing for each row execute function sign();
create function balanced() returns trigger language plpgsql as $$ begin
  if (select sum(amount) from booking) <> 0 then raise 'not balanced'; end if; return null; end $$;
create constraint trigger balanced after insert on booking initially deferred for each row execute function balanced();`;

const timed = ["history", "visit", "receipt", "voucher", "meter"];
const names = ["note", "audited", "signing", "booking", ...timed, "child", "parent", "stock"];
const reset = `${names.map((name) => `delete from ${name};`).join("")} insert into stock select generate_series(0, 4)`;
const views = [
  ...names.filter((name) => !timed.includes(name)).map((name) => `select * from ${name}`),
  "select key, balance from history",
  "select amount from receipt",
  "select amount from voucher",
  "select id, ticks from meter",
  "select key, count(*), count(distinct at) as times from visit group by key",
];

type Step = (n: number, key: string) => [text: string, values?: unknown[]][];

const plain: Record<string, Step> = {
  "shared row": (n) => [["update stock set amount = amount + $1 where id = $2", [n, n % 5]]],
  insert: (n) => [["insert into note values ($1, 'plain')", [n]]],
  "failing check": (n) => [
    ["update stock set amount = amount + $1 where id = $2", [n % 23 === 0 ? -1e12 : 1, n % 5]],
  ],
  "time by default": (_, key) => [["insert into visit (key) values ($1)", [key]]],
};
const steps: Record<string, Step> = {
  ...plain,
  "set local": (n) => [
    ...(n % 3 === 0 ? [["set local \"app.user\" = 'manager'"] as [string]] : []),
    ["insert into audited (n) values ($1)", [n]],
  ],
  set_config: (n) => [
    ["insert into note values ($1, nullif(current_setting('app.user', true), ''))", [n]],
    ["select set_config('app.user', $1, true)", [`user ${n}`]],
  ],
  "setting in a function": (n) => [
    ["insert into note values ($1, who() || sign_in($2))", [n, `user ${n}`]],
    ["select sign_in('x')"],
  ],
  "setting in a trigger": (n) => [["insert into signing values ($1)", [n]]],
  "temporary table": (n) => [
    ["create temporary table if not exists scratch (n int) on commit delete rows"],
    ["insert into scratch values ($1)", [n]],
    ["insert into note select $1, count(*) from scratch", [n]],
  ],
  "deferred trigger": (n) => [["insert into booking values ($1, $2)", [n, [1, -1][n % 20] ?? 0]]],
  "running balance": (n, key) => [
    [
      `insert into history (key, balance)
       values ($1, $2 + coalesce((select balance from history where key = $1 order by at desc limit 1), 0))`,
      [key, n],
    ],
  ],
};
/** Their result depends on the order or the distinct times of different keys, which only one lane keeps. */
const ordered: Record<string, Step> = {
  "time as a number in a key": (n) => [["insert into receipt values ($1) on conflict do nothing", [n]]],
  "time as a text in a key": (n) => [
    ["insert into voucher values ($1, to_char(now(), 'HH24MISSUS')) on conflict do nothing", [n]],
  ],
  "arithmetic with a stored time": (n) => [
    [
      `insert into meter (id) values ($1) on conflict (id)
       do update set ticks = meter.ticks + sign(extract(epoch from now() - meter.at)), at = now()`,
      [n % 5],
    ],
  ],
  "order of all": (n) => [
    ["update stock set amount = (amount * 3 + $1) % 1000003 where id = $2", [n, n % 5]],
  ],
  "deferred key": (n) => [
    ["insert into parent values ($1)", [n]],
    ["insert into child values ($1)", [n % 17 === 0 ? n + 1 : n]],
  ],
};
const all = { ...steps, ...ordered };
const styles = ["returned", "at once", "in turn"] as const;
const count = 90;

test("generated handlers leave the same tables as with a transaction for each message", async (t) => {
  const { pool, inboxWith } = await testInbox(t, {
    consumer: "differential",
    retry: { maxAttempts: 1, maxOutageMs: 0 },
  });
  await pool.query(tables);
  const commits = listen(t, "committed", "differential");
  const { pick: oneOf, whole } = testRandom();
  const look = () =>
    Promise.all(
      views.map(
        async (view) => (await pool.query(`select r::text from (${view}) as r order by 1`)).rows as unknown[],
      ),
    );
  const shapes = Object.keys(all);
  const cases = Number(process.env["DIFFERENTIAL_CASES"] ?? 2 * shapes.length);
  let shared = 0;

  for (let round = 0; round < cases; round++) {
    // Each step comes once alone. Then it is mixed with others, and may begin when messages already share transactions.
    const alone = round < shapes.length;
    const main = shapes[round % shapes.length]!;
    const beside = alone ? [] : [oneOf(Object.keys(plain)), oneOf(Object.keys(oneOf([plain, plain, steps])))];
    const from = alone ? 0 : oneOf([0, 55]);
    const style = oneOf(alone ? styles.slice(0, 2) : styles);
    const lanes = main in ordered ? 1 : oneOf([1, undefined]);
    const keys = oneOf([3, 20, 1_000]);
    const bodies = Array.from({ length: count }, (_, n) => {
      const key = `k${whole(1, keys)}`;
      const chosen = new Set(n >= from ? [...beside, main] : beside);
      return {
        key,
        statements: [...chosen].flatMap((name) => all[name]!(n, key)).map((one) => statement(...one)),
      };
    });

    await pool.query(reset);
    const client = await pool.connect();
    const committed: boolean[] = [];
    for (const { statements } of bodies) {
      await client.query("begin");
      for (const { text, values } of statements) await client.query(text, [...values]).catch(() => undefined);
      committed.push(
        await client.query("commit").then(
          ({ command }) => command === "COMMIT",
          () => false,
        ),
      );
    }
    client.release();
    const expected = await look();

    await pool.query(reset);
    const handler: MessageHandler = (given, { tx }) => {
      const { statements } = bodies[given.json() as number]!;
      if (style === "returned") return statements;
      if (style === "at once") return Promise.all(statements.map((one) => tx.query(one)));
      return (async () => {
        for (const one of statements) await tx.query(one);
      })();
    };
    const messages = bodies.map(({ key }, n) => message(`${round}-${n}`, { key, payload: String(n) }));
    const outcomes = await inboxWith({ lanes }).processBatch(messages, handler);
    const told = JSON.stringify({ round, main, beside, from, style, lanes, keys });
    assert.deepEqual({ told, tables: await look() }, { told, tables: expected });
    assert.deepEqual(
      outcomes.map(({ outcome }) => outcome === "applied"),
      committed,
      told,
    );
    if (commits.splice(0).some(({ size }) => size > 1)) shared++;
  }
  t.diagnostic(`${shared} of ${cases} handlers shared transactions`);
  assert.ok(shared > 0 && shared < cases);
});
