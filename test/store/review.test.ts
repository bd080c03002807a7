import assert from "node:assert/strict";
import { test } from "node:test";
import { transaction } from "../../src/store/connection.ts";
import { reviewStatements, stillPlain } from "../../src/store/sharing/review.ts";
import { testInbox } from "../inbox/support.ts";

const tables = `
create type mood as enum ('good', 'bad');
create domain cents as int;
create function own(int) returns int language sql immutable as 'select $1';
create function nothing() returns trigger language plpgsql as 'begin return new; end';
create table "Orders" (id serial primary key, ref uuid default gen_random_uuid(), state mood, tags text[], total numeric(12, 2) check (total >= 0));
create table dated (id int primary key, at timestamptz default current_timestamp);
create table by_number (id int, at_us bigint default extract(epoch from now()) * 1e6);
create table by_text (id int, at timestamptz default 'now'::text::timestamptz);
create table indexed (id int primary key, at timestamp, who text default current_user);
create unique index on indexed (who, (id + 1));
create index on indexed (at, date_trunc('day', at));
create table day (at timestamptz primary key);
create table of_day (at timestamptz default now() references day on delete set default);
create table in_the_past (at timestamptz check (at <= now()));
create table watched (id int references account on delete cascade);
create trigger watch before delete on watched for each row execute function nothing();
create table late (id int unique deferrable initially deferred);
create table secured (id int);
alter table secured enable row level security;
create table ruled (id int);
create rule skip as on insert to ruled do instead nothing;
create view shown as select * from account;
create table by_default (id int, who text default current_setting('app.user', true));
create table by_check (id int check (own(id) > 0));
create table by_domain (id int, amounts cents[]);
create table split (id int) partition by list (id);
create table split_1 partition of split default;
create trigger part before insert on split_1 for each row execute function nothing();`;

test("a review allows only what cannot tell a shared transaction from one of its own", async (t) => {
  const { pool, store } = await testInbox(t);
  await pool.query(tables);
  const expected: [string, RegExp][] = [
    ["update account set balance = greatest(0, balance + $1) where id = $2;", /^plain$/],
    [
      `/* c */ INSERT INTO "Orders" (state, total) VALUES ('good'::mood, round($1, 2)) ON CONFLICT (id) DO NOTHING`,
      /^plain$/,
    ],
    ["insert into applied (message_id) values ('set_config(') -- own(1)", /^plain$/],
    ["update dated set id = id + 1 where at < $1 returning *", /^plain$/],
    ["delete from dated where id = $1", /^plain$/],
    ["insert into indexed (id, at) values ($1, clock_timestamp())", /^plain$/],
    ["insert into dated (id) values ($1)", /default or a constraint of dated uses the time/],
    ["update dated set at = DEFAULT", /of dated uses the time/],
    [
      "merge into dated d using account a on false when not matched then insert values (1)",
      /of dated uses the time/,
    ],
    ["insert into by_number (id) values (1)", /of by_number uses the time/],
    ["insert into by_text (id) values (1)", /of by_text uses the time/],
    ["delete from day", /of of_day uses the time/],
    ["update applied set at = now() where message_id = $1", /statement uses the time/],
    ["insert into applied values ($1, 'now')", /statement uses the time/],
    [`update "dated" set "at" = CURRENT_TIMESTAMP(3)`, /statement uses the time/],
    ["update applied set message_id = $1 where at < 'now()'", /statement uses the time/],
    ["update applied set message_id = $1 where at < 'today 10:00'", /statement uses the time/],
    ["update applied set message_id = (at).age", /statement uses the time/],
    ["update account set balance = 1 returning id, pg_catalog.now()", /statement uses the time/],
    ["insert into in_the_past values ($1)", /constraint of in_the_past uses the time/],
    ["select from account for update skip locked", /does not wait/],
    ["select from account for update nowait", /does not wait/],
    ["select (1::bigint).pg_try_advisory_xact_lock", /function pg_try/],
    ["set local role reader", /begins with "set"/],
    ["select 1; select 2", /several/],
    ["select E'\\'', set_config('a.b', 'c', true), E'\\''", /escapes/],
    ["select 1 into temporary scratch", /creates a table/],
    ["update account set balance = 1 where xmin = $1", /system column/],
    [`select pg_catalog."set_config" ('a.b', 'c', true)`, /function set_config/],
    ["select pg_notify('a', 'b')", /function pg_notify/],
    ["select pg_try_advisory_xact_lock(1)", /function pg_try/],
    ["select txid_current()", /function txid_current/],
    ["update account set balance = own(1)", /function own/],
    ["update pg_settings set setting = '1' where name = 'work_mem'", /not an ordinary table/],
    ["delete from account where id = $1", /watched has the trigger watch/],
    ["insert into late values (1)", /deferrable/],
    ["insert into secured values (1)", /row-level security/],
    ["insert into ruled values (1)", /rule/],
    ["update shown set balance = 1", /not an ordinary table/],
    ["insert into by_default values (1)", /function current_setting/],
    ["insert into by_check values (1)", /function own/],
    ["insert into by_domain values (1)", /type cents/],
    ["select 1::cents", /type cents/],
    ["insert into split values (1)", /split_1 has the trigger part/],
  ];
  for (const [text, verdict] of expected) {
    const review = await transaction(store, (connection) => reviewStatements(connection, new Set([text])));
    const found = review.reason ?? "plain";
    assert.match(found, verdict, `${text}: ${found}`);
  }
});

test("a review holds until a migration changes one of its tables", async (t) => {
  const { pool, store } = await testInbox(t);
  await pool.query("create function nothing() returns trigger language plpgsql as 'begin return new; end'");
  for (const migration of [
    "create trigger late before update on stock for each row execute function nothing()",
    "alter table stock add unique (amount) deferrable",
    "alter table stock alter amount set default txid_current()",
    "alter table stock add at timestamptz default now()",
    "alter table stock enable row level security",
    "create table heir () inherits (stock)",
    "alter table stock rename to old_stock; create view stock as select * from old_stock",
  ]) {
    await pool.query(
      "drop table if exists stock cascade; create table stock (id int primary key, amount bigint)",
    );
    const review = await transaction(store, (connection) =>
      reviewStatements(connection, new Set(["update stock set amount = 1"])),
    );
    assert.ok(review.reason === undefined);
    const holds = () => stillPlain(pool, review);
    await pool.query("insert into stock values (1, 1); analyze stock");
    assert.equal(await holds(), true);
    await pool.query(migration);
    assert.equal(await holds(), false, migration);
  }
});
