import { postgres } from "../../src/index.ts";
import { testInbox } from "../inbox/support.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { openOrm, type SubjectName } from "./subjects.ts";

/** An inbox with an ORM (whose database is at `urlOf` of the usual address), the accounts `a` and `full`, and a transfer `t` of the first. */
export async function testOrm(
  t: Scope,
  name: SubjectName,
  urlOf: (url: string) => string | Promise<string> = (url) => url,
) {
  const base = await testInbox(t);
  const { pool, schema } = base;
  await pool.query(`
    drop table account;
    create table account (id text primary key, balance int not null default 0 check (balance < 900));
    create table transfer (id text primary key, account_id text references account);
    insert into account values ('a', 0), ('full', 899);
    insert into transfer values ('t', 'a')`);
  const open = await openOrm(name, { schema, url: await urlOf(base.url) });
  onTestEnd(t, async () => void (await open.close()));
  const store = open.pool === undefined ? base.store : postgres(open.pool, { schema });
  return {
    ...base,
    ...open,
    pool,
    store,
    inbox: base.inboxWith({ store, orm: open.orm }),
    async balance() {
      const { rows } = await pool.query<{ balance: number }>("select balance from account where id = 'a'");
      return rows[0]?.balance;
    },
  };
}
