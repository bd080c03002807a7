// The tables of the differential test, and the steps that its handlers are made of.
import { setImmediate } from "node:timers/promises";
import type pg from "pg";

export const tables: string = `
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
create table item (key text);
create table total (key text, amount int);
create table cart (item int, open boolean, amount int);
create unique index on cart (item) where open;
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
const names = [
  "note",
  "audited",
  "signing",
  "booking",
  "item",
  "total",
  "cart",
  ...timed,
  "child",
  "parent",
  "stock",
];
export const reset: string = `${names.map((name) => `delete from ${name};`).join("")} insert into stock select generate_series(0, 4)`;
export const views: readonly string[] = [
  ...names.filter((name) => !timed.includes(name)).map((name) => `select * from ${name}`),
  "select key, balance from history",
  "select amount from receipt",
  "select amount from voucher",
  "select id, ticks from meter",
  "select key, count(*), count(distinct at) as times from visit group by key",
];

export type Text = [text: string, values?: unknown[]];

/** What a handler has besides its message. */
export interface Tools {
  /** Runs a statement in the handler's transaction. */
  readonly query: (...text: Text) => Promise<{ readonly rows: Record<string, unknown>[] }>;
  /** Other connections. */
  readonly outside: pg.Pool;
  readonly afterCommit: (callback: () => unknown) => void;
  readonly cache: Map<string, number>;
}

/** Gives the statements for message number `n`. */
export type Step = (n: number, key: string, tools: Tools) => Text[] | Promise<Text[]>;

const upsert = (n: number): Text => [
  "insert into cart values ($1, $2, $3) on conflict (item) where open = $4 do update set amount = cart.amount + $3",
  [n % 5, true, n, true],
];

/** These can share transactions, and the order of the messages does not matter. */
export const plain: Record<string, Step> = {
  "shared row": (n) => [["update stock set amount = amount + $1 where id = $2", [n, n % 5]]],
  insert: (n) => [["insert into note values ($1, 'plain')", [n]]],
  "failing check": (n) => [
    ["update stock set amount = amount + $1 where id = $2", [n % 23 === 0 ? -1e12 : 1, n % 5]],
  ],
  "upsert on a partial index": (n) => [upsert(n)],
};

/** The order of the messages does not matter, as long as those of a key do not overlap. */
export const unordered: Record<string, Step> = {
  ...plain,
  "time by default": (_, key) => [["insert into visit (key) values ($1)", [key]]],
  "upserts in a loop": (n) => Array.from({ length: 8 }, () => upsert(n)),
  async "read, add, write"(_, key, { query }) {
    const { rows } = await query("select amount from total where key = $1", [key]);
    if (rows[0] === undefined) return [["insert into total values ($1, 1)", [key]]];
    return [["update total set amount = $2 where key = $1", [key, Number(rows[0]["amount"]) + 1]]];
  },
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
};

/** The messages of a key must keep their order. */
export const byKey: Record<string, Step> = {
  "cache in a callback"(n, key, { afterCommit, cache }) {
    const known = cache.get(key) ?? null;
    if (n > 50 && n % 7 === 0) afterCommit(() => setImmediate().then(() => cache.set(key, n)));
    return [["insert into note values ($1, $2)", [n, known]]];
  },
  "rare read on another connection"(n, key, { outside }) {
    if (n < 50 || n % 13 > 0) return [["insert into item values ($1)", [key]]];
    return outside
      .query<{ count: string }>("select count(*) from item where key = $1", [key])
      .then(({ rows }) => [["insert into note values ($1, $2)", [n, rows[0]!.count]]]);
  },
  "running balance": (n, key) => [
    [
      `insert into history (key, balance)
       values ($1, $2 + coalesce((select balance from history where key = $1 order by at desc limit 1), 0))`,
      [key, n],
    ],
  ],
};
/** Their result depends on the order or the distinct times of different keys, which only one lane keeps. */
export const ordered: Record<string, Step> = {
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
