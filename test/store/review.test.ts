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
create table once_a_time (id int, at timestamptz default now() unique);
create table by_number (id int, at_us bigint default extract(epoch from now()) * 1e6, unique (id, at_us));
create table by_expression (id int, gone int, at timestamp);
alter table by_expression drop gone;
create unique index on by_expression (id, date_trunc('second', at));
create table indexed (id int primary key, at timestamp not null default now(), who text default current_user);
create unique index on indexed (who, (id + 1));
create index on indexed (at, date_trunc('day', at));
create table checked (due timestamptz, at timestamptz default now(), check (at < due));
create table in_the_past (at timestamptz check (at <= now()));
create table apart (during tstzrange default tstzrange(now(), now(), '[]'), exclude using gist (during with &&));
create table monthly (id int, at timestamptz default now()) partition by range (at);
create table monthly_1 partition of monthly default;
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
    ["insert into dated (id) values ($1)", /^timed$/],
    ["update applied set at = now() where message_id = $1", /^timed$/],
    ["insert into applied values ($1, 'now')", /^timed$/],
    ["insert into indexed (id, at) values ($1, default), ($2, now()) returning id", /^timed$/],
    [`update "dated" set "at" = CURRENT_TIMESTAMP(3) where "dated"."id" = $1 * 2`, /^timed$/],
    ["update dated d set id = case when d.id > 0 then 1 end, at = now() + interval '1 day'", /^timed$/],
    ["insert into dated values ($1, now()) on conflict (id) do update set at = excluded.at", /^timed$/],
    [
      "insert into dated as d values ($1) on conflict (id) do update set at = now() where d.id > 0",
      /^timed$/,
    ],
    ["delete from dated where id = $1", /^timed$/],
    ["update by_expression set at = $1 where at < $1 returning *", /^plain$/],
    ["update applied set message_id = $1 where at < now()", /more with the time/],
    ["update applied set message_id = $1 where at < 'now()'", /more with the time/],
    ["update applied set message_id = $1 where at < 'today 10:00'", /more with the time/],
    ["merge into dated d using account a on d.at < now() when matched then do nothing", /more with the time/],
    ["update applied set at = greatest(at, now())", /more with the time/],
    ["update applied set message_id = (at).age", /more with the time/],
    ["update account set balance = 1 returning id, now()", /more with the time/],
    ["update applied set at = now() where at < $1", /may read/],
    ["update applied set message_id = now() where message_id < $1", /may read/],
    ["merge into dated d using account a on d.at < $1 when matched then update set at = now()", /may read/],
    ["insert into dated (id) select id + 1 from dated order by at desc limit 1", /may read/],
    [
      "insert into dated values ($1) on conflict (id) do update set id = 0 where dated = excluded",
      /may read/,
    ],
    ["update dated d set at = now() returning d.to_jsonb", /may read/],
    ["update dated d set at = now() returning d.*", /may read/],
    ["update account set balance = 1 from dated as d (a, b) where b > $1", /may read/],
    ["insert into once_a_time (id) values (1) on conflict do nothing", /once_a_time.at gets the time/],
    ["insert into by_number (id) values (1)", /by_number.at_us gets the time/],
    ["insert into by_expression values (1, now())", /by_expression.at gets the time/],
    ["insert into checked (due) values ($1)", /checked.at gets the time/],
    ["insert into apart default values", /apart.during gets the time/],
    ["insert into monthly (id) values (1)", /monthly.at gets the time/],
    ["insert into monthly_1 (id) values (1)", /monthly.at gets the time/],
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
    const found = review.reason === undefined ? (review.timed ? "timed" : "plain") : review.reason;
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
