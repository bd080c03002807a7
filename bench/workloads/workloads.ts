import { PrismaPg } from "@prisma/adapter-pg";
import { eq, sql } from "drizzle-orm";
import { drizzle, type NodePgDatabase } from "drizzle-orm/node-postgres";
import { integer, pgTable } from "drizzle-orm/pg-core";
import type pg from "pg";
import type { BuiltStatement, sql as inboxSql, Tx } from "../../src/index.ts";
import { prismaClient, type TestPrismaTransaction } from "../../test/orm/prisma-client.ts";

/** A payload: the message's key, and the other rows that it changes. */
export interface Body {
  readonly key: number;
  readonly rows: readonly number[];
}

/** Opens a transaction, claims an id with this statement, runs the work, and commits. */
export type ByHand = (
  claim: string,
  id: string,
  work: (tx: Tx, db: never) => Promise<unknown>,
) => Promise<unknown>;

/** A handler as applications have them. Each is correct, and free of deadlocks, in a transaction of its own. */
export interface Workload {
  readonly tables: string;
  /** `pick(n)`: a whole number below n. `popular(n)`: the same, but a tenth of the numbers come half of the time. */
  body(draw: Readonly<Record<"pick" | "popular", (count: number) => number>>): Body;
  handle(body: Body, tx: Tx, db: never): Promise<unknown>;
  /** The same work as a statement that the inbox's handler returns. */
  readonly returned?: (body: Body, statement: typeof inboxSql) => BuiltStatement;
  /** The work of many messages as one statement, for a `batch` handler. */
  readonly batch?: (bodies: readonly Body[], statement: typeof inboxSql) => BuiltStatement;
  /** The same work with named statements, if naming those of `tx` is not enough. `false`: the ORM cannot name them. */
  readonly named?: Workload["handle"] | false;
  /** How many statements a handler waits for. Missing if they are returned, or if the ORM decides that. */
  readonly roundTrips?: number;
  /** Counts the messages that took effect. */
  readonly applied: string;
  /** Makes the ORM. `byHand`: if transactions by hand must go through it. */
  orm?(pool: pg.Pool): Promise<{ readonly orm: object; readonly byHand?: ByHand }>;
  /** A transaction of the application beside the consumer, on the same rows. */
  beside?(body: Body, tx: Tx): Promise<void>;
}

const counters = (name: string, count: number): string =>
  `create table ${name} (id int primary key, amount int not null default 0);
   insert into ${name} select generate_series(0, ${count - 1});`;
const journal = "create table journal (id int, amount int, at timestamptz default now());";
const journaled = "select sum(amount) from journal";
const note = (tx: Tx, id: number): Promise<unknown> => tx.query("insert into journal values ($1, 1)", [id]);

const accountTable = pgTable("account", { id: integer(), amount: integer() });
const journalTable = pgTable("journal", { id: integer(), amount: integer() });
const oneAccount: Workload["body"] = ({ pick }) => ({ key: pick(100_000), rows: [] });

/** By their names in docs/advanced/speed.md. */
export const workloads: Readonly<Record<string, Workload>> = {
  "one returned update": {
    tables: counters("account", 100_000),
    body: oneAccount,
    handle: ({ key }, tx) => tx.query("update account set amount = amount + 1 where id = $1", [key]),
    returned: ({ key }, statement) => statement`update account set amount = amount + 1 where id = ${key}`,
    applied: "select sum(amount) from account",
  },
  "one returned update, key is the order": {
    tables: counters("stock", 2_000),
    body: ({ pick, popular }) => ({ key: pick(1e9), rows: [popular(2_000)] }),
    handle: ({ rows }, tx) => tx.query("update stock set amount = amount + 1 where id = $1", rows),
    returned: ({ rows }, statement) => statement`update stock set amount = amount + 1 where id = ${rows[0]}`,
    applied: "select sum(amount) from stock",
  },
  "one returned insert, 1,000 keys": {
    // With a default of now(), the insert would not be a plain statement, and messages would not share transactions.
    tables: "create table journal (id int, amount int);",
    body: ({ pick }) => ({ key: pick(1_000), rows: [] }),
    handle: ({ key }, tx) => note(tx, key),
    returned: ({ key }, statement) => statement`insert into journal values (${key}, 1)`,
    applied: journaled,
  },
  "ten hot rows": {
    tables: counters("account", 10),
    body: ({ pick }) => ({ key: pick(10), rows: [] }),
    handle: ({ key }, tx) => tx.query("update account set amount = amount + 1 where id = $1", [key]),
    returned: ({ key }, statement) => statement`update account set amount = amount + 1 where id = ${key}`,
    applied: "select sum(amount) from account",
  },
  "batch, many keys": {
    tables: counters("account", 100_000),
    body: oneAccount,
    handle: ({ key }, tx) => tx.query("update account set amount = amount + 1 where id = $1", [key]),
    batch: (bodies, statement) => statement`
      update account set amount = amount + d.n
        from (select id, count(*) as n from unnest(${bodies.map(({ key }) => key)}::int[]) id group by id) d
       where account.id = d.id`,
    applied: "select sum(amount) from account",
  },
  "one awaited update": {
    tables: counters("account", 100_000),
    body: oneAccount,
    roundTrips: 1,
    handle: ({ key }, tx) => tx.query("update account set amount = amount + 1 where id = $1", [key]),
    applied: "select sum(amount) from account",
  },
  "read, then write": {
    roundTrips: 3,
    tables: counters("account", 100_000) + journal,
    body: oneAccount,
    async handle({ key }, tx) {
      const { rows } = await tx.query<{ amount: number }>(
        "select amount from account where id = $1 for update",
        [key],
      );
      await tx.query("update account set amount = $2 where id = $1", [key, rows[0]!.amount + 1]);
      await note(tx, key);
    },
    applied: journaled,
  },
  "with Drizzle": {
    roundTrips: 3,
    tables: counters("account", 100_000) + journal,
    body: oneAccount,
    orm: async (pool) => ({ orm: drizzle(pool) }),
    async handle({ key }, _, db: NodePgDatabase) {
      await db.select().from(accountTable).where(eq(accountTable.id, key)).for("update");
      await db
        .update(accountTable)
        .set({ amount: sql`amount + 1` })
        .where(eq(accountTable.id, key));
      await db.insert(journalTable).values({ id: key, amount: 1 });
    },
    async named({ key }, _, db: NodePgDatabase) {
      await db
        .select()
        .from(accountTable)
        .where(eq(accountTable.id, key))
        .for("update")
        .prepare("read")
        .execute();
      await db
        .update(accountTable)
        .set({ amount: sql`amount + 1` })
        .where(eq(accountTable.id, key))
        .prepare("write")
        .execute();
      await db.insert(journalTable).values({ id: key, amount: 1 }).prepare("note").execute();
    },
    applied: journaled,
  },
  transfer: {
    roundTrips: 4,
    tables: counters("account", 10_000) + journal,
    body: ({ pick }) => ({ key: pick(10_000), rows: [pick(10_000)] }),
    async handle({ key, rows: [to] }, tx) {
      await tx.query("select from account where id in ($1, $2) order by id for update", [key, to]);
      await tx.query("update account set amount = amount - 1 where id = $1", [key]);
      await tx.query("update account set amount = amount + 1 where id = $1", [to]);
      await note(tx, key);
    },
    applied: journaled,
  },
  "three items": {
    roundTrips: 4,
    tables: counters("stock", 2_000) + journal,
    body: ({ pick, popular }) => ({
      key: pick(1e9),
      rows: [2_000, 2_000, 2_000].map(popular).sort((a, b) => a - b),
    }),
    async handle({ key, rows }, tx) {
      await note(tx, key);
      for (const item of rows) await tx.query("update stock set amount = amount + 1 where id = $1", [item]);
    },
    async beside({ rows }, tx) {
      for (const item of rows) await tx.query("update stock set amount = amount - 1 where id = $1", [item]);
    },
    applied: journaled,
  },
  "like TPC-B": {
    roundTrips: 5,
    tables: counters("account", 100_000) + counters("teller", 100) + counters("branch", 10) + journal,
    body: ({ pick }) => ({ key: pick(100_000), rows: [pick(100), pick(10)] }),
    async handle({ key, rows: [teller, branch] }, tx) {
      await tx.query("update account set amount = amount + 1 where id = $1", [key]);
      await tx.query("select amount from account where id = $1", [key]);
      await tx.query("update teller set amount = amount + 1 where id = $1", [teller]);
      await tx.query("update branch set amount = amount + 1 where id = $1", [branch]);
      await note(tx, key);
    },
    applied: journaled,
  },
  "with Prisma": {
    named: false,
    tables: `create table account (id text primary key, balance int not null default 0);
             insert into account select generate_series(0, 99999);
             create table transfer (id text primary key, account_id text not null references account);
             create index on transfer (account_id);`,
    body: oneAccount,
    async orm(pool) {
      const orm = await prismaClient(new PrismaPg(pool));
      const byHand: ByHand = (claim, id, work) =>
        orm.$transaction(async (db) => {
          await db.$queryRawUnsafe(claim, id);
          await work(undefined as never, db as never);
        });
      return { orm, byHand };
    },
    async handle({ key }, _, db: TestPrismaTransaction) {
      const where = { id: String(key) };
      await db.account.findMany({ where, include: { transfers: true } });
      await db.account.update({ where, data: { balance: { increment: 1 } } });
    },
    applied: "select sum(balance) from account",
  },
};
