import {
  EntitySchema as MikroEntity,
  LockMode,
  MikroORM,
  type Collection,
  type EntityManager,
} from "@mikro-orm/postgresql";
import { PrismaPg } from "@prisma/adapter-pg";
import { eq, sql } from "drizzle-orm";
import { drizzle, type NodePgDatabase } from "drizzle-orm/node-postgres";
import { drizzle as drizzleOnPostgresJs, type PostgresJsDatabase } from "drizzle-orm/postgres-js";
import { integer, pgTable, text } from "drizzle-orm/pg-core";
import knex, { type Knex } from "knex";
import { Kysely, PostgresDialect, type Transaction } from "kysely";
import pg from "pg";
import postgresJs from "postgres";
import postgresJs4 from "postgres-4";
import { DataTypes, Sequelize, type Transaction as SequelizeTransaction } from "sequelize";
import { DataSource, EntitySchema, type EntityManager as TypeOrmManager } from "typeorm";
import { prisma8Client, type Prisma8 } from "./prisma-8-client.ts";
import { prismaClient, type TestPrismaTransaction } from "./prisma-client.ts";

/** An ORM as a user has it, over the tables `account` and `transfer`. */
export interface OpenOrm<Db> {
  /** The consumer's `orm`. */
  readonly orm: object;
  /** What a handler may use by mistake in place of its `db`. MikroORM has no such object. */
  readonly outside?: Db | undefined;
  /** What `postgres(…)` gets if it must be the ORM's own pool. */
  readonly pool?: unknown;
  transaction<T>(work: (db: Db) => Promise<T>): Promise<T>;
  /** Adds 1 to the balance of an account. */
  add(db: Db, id: string): Promise<unknown>;
  /** Joins two tables that both have a column `id`, and returns both ids. */
  join(db: Db): Promise<(string | undefined)[]>;
  close(): Promise<unknown>;
}

interface Place {
  readonly url: string;
  readonly schema: string;
}

const account = pgTable("account", { id: text().primaryKey(), balance: integer().notNull() });
const transfer = pgTable("transfer", { id: text().primaryKey(), accountId: text("account_id").notNull() });

const drizzleCalls = {
  add: (db: NodePgDatabase | PostgresJsDatabase, id: string) =>
    (db as NodePgDatabase)
      .update(account)
      .set({ balance: sql`${account.balance} + 1` })
      .where(eq(account.id, id)),
  async join(db: NodePgDatabase | PostgresJsDatabase) {
    const joined = (db as NodePgDatabase)
      .select()
      .from(account)
      .innerJoin(transfer, eq(transfer.accountId, account.id));
    const [row] = await joined;
    return [row?.account.id, row?.transfer.id];
  },
};

interface Tables {
  account: { id: string; balance: number };
  transfer: { id: string; account_id: string };
}

const TypeOrmAccount = new EntitySchema<{ id: string; balance: number; transfers: { id: string }[] }>({
  name: "account",
  columns: { id: { type: "text", primary: true }, balance: { type: "int" } },
  relations: { transfers: { type: "one-to-many", target: "transfer", inverseSide: "account" } },
});
const TypeOrmTransfer = new EntitySchema<{ id: string; account: object }>({
  name: "transfer",
  columns: { id: { type: "text", primary: true } },
  relations: { account: { type: "many-to-one", target: "account", joinColumn: { name: "account_id" } } },
});

interface MikroAccountRow {
  id: string;
  balance: number;
  transfers: Collection<MikroTransferRow>;
}
interface MikroTransferRow {
  id: string;
  account: MikroAccountRow;
}
export const MikroAccount: MikroEntity<MikroAccountRow> = new MikroEntity({
  name: "account",
  properties: {
    id: { type: "text", primary: true },
    balance: { type: "int" },
    transfers: { kind: "1:m", entity: () => MikroTransfer, mappedBy: "account" as never },
  },
});
const MikroTransfer: MikroEntity<MikroTransferRow> = new MikroEntity({
  name: "transfer",
  properties: {
    id: { type: "text", primary: true },
    account: { kind: "m:1", entity: () => MikroAccount, joinColumn: "account_id" },
  },
});

async function drizzleWith(connect: typeof postgresJs, url: string): Promise<OpenOrm<PostgresJsDatabase>> {
  const client = connect(url, { onnotice: () => undefined });
  const db = drizzleOnPostgresJs(client);
  return {
    orm: db,
    outside: db,
    pool: client,
    transaction: (work) => db.transaction(work),
    ...drizzleCalls,
    close: () => client.end({ timeout: 5 }),
  };
}

const subjects = {
  async "Drizzle on pg"({ url }): Promise<OpenOrm<NodePgDatabase>> {
    const pool = new pg.Pool({ connectionString: url });
    const db = drizzle(pool);
    return {
      orm: db,
      outside: db,
      transaction: (work) => db.transaction(work),
      ...drizzleCalls,
      close: () => pool.end(),
    };
  },
  "Drizzle on postgres.js": ({ url }) => drizzleWith(postgresJs, url),
  "Drizzle on postgres.js 4": ({ url }) => drizzleWith(postgresJs4 as never, url),
  async Kysely({ url }): Promise<OpenOrm<Transaction<Tables>>> {
    const db = new Kysely<Tables>({
      dialect: new PostgresDialect({ pool: new pg.Pool({ connectionString: url }) }),
    });
    return {
      orm: db,
      outside: db as Transaction<Tables>,
      transaction: (work) => db.transaction().execute(work),
      add: (trx, id) =>
        trx
          .updateTable("account")
          .set((row) => ({ balance: row("balance", "+", 1) }))
          .where("id", "=", id)
          .executeTakeFirstOrThrow(),
      async join(trx) {
        const row = await trx
          .selectFrom("account")
          .innerJoin("transfer", "transfer.account_id", "account.id")
          .select(["account.id as a", "transfer.id as t"])
          .executeTakeFirst();
        return [row?.a, row?.t];
      },
      close: () => db.destroy(),
    };
  },
  async Knex({ url }): Promise<OpenOrm<Knex.Transaction>> {
    const db = knex({ client: "pg", connection: url });
    return {
      orm: db,
      outside: db as Knex.Transaction,
      transaction: (work) => db.transaction(work),
      add: async (trx, id) => trx("account").where({ id }).increment("balance", 1),
      async join(trx) {
        const query = trx("account").join("transfer", "transfer.account_id", "account.id");
        const row = await query.first<{ a: string; t: string }>({ a: "account.id", t: "transfer.id" });
        return [row.a, row.t];
      },
      close: () => db.destroy(),
    };
  },
  async Prisma({ url, schema }): Promise<OpenOrm<TestPrismaTransaction>> {
    const client = await prismaClient(new PrismaPg({ connectionString: url }, { schema }));
    return {
      orm: client,
      outside: client,
      // By default, Prisma gives a new connection two seconds, and the transaction five.
      transaction: (work) => client.$transaction(work, { maxWait: 60_000, timeout: 60_000 }),
      add: (tx, id) => tx.account.update({ where: { id }, data: { balance: { increment: 1 } } }),
      async join(tx) {
        const [row] = await tx.account.findMany({ where: { id: "a" }, include: { transfers: true } });
        return [row?.id, row?.transfers[0]?.id];
      },
      close: () => client.$disconnect(),
    };
  },
  async "Prisma 8"({ url, schema }): Promise<OpenOrm<Prisma8>> {
    const client = await prisma8Client(schema, { url });
    return {
      orm: client,
      outside: client,
      transaction: (work) => client.transaction(work),
      add: (tx, id) => client.add(tx, id),
      async join(tx) {
        const [row] = await client.modelsOf(tx).Account.where({ id: "a" }).include("transfers").all();
        return [row?.id, row?.transfers[0]?.id];
      },
      close: () => client.close(),
    };
  },
  async TypeORM({ url, schema }): Promise<OpenOrm<TypeOrmManager>> {
    const source = new DataSource({
      type: "postgres",
      url,
      schema,
      entities: [TypeOrmAccount, TypeOrmTransfer],
    });
    await source.initialize();
    return {
      orm: source,
      outside: source.manager,
      transaction: (work) => source.transaction(work),
      add: (manager, id) => manager.increment(TypeOrmAccount, { id }, "balance", 1),
      async join(manager) {
        const [row] = await manager.find(TypeOrmAccount, {
          where: { id: "a" },
          relations: { transfers: true },
        });
        return [row?.id, row?.transfers[0]?.id];
      },
      close: () => source.destroy(),
    };
  },
  async Sequelize({ url, schema }): Promise<OpenOrm<SequelizeTransaction>> {
    const db = new Sequelize(url, { dialect: "postgres", logging: false, schema });
    const options = { timestamps: false, freezeTableName: true };
    const id = { type: DataTypes.TEXT, primaryKey: true };
    const Account = db.define("account", { id, balance: DataTypes.INTEGER }, options);
    const Transfer = db.define("transfer", { id }, options);
    Account.hasMany(Transfer, { foreignKey: "account_id" });
    return {
      orm: db,
      transaction: (work) => db.transaction(work),
      add: (transaction, id) => Account.increment("balance", { by: 1, where: { id }, transaction }),
      async join(transaction) {
        const row = await Account.findOne({ where: { id: "a" }, include: Transfer, transaction });
        const found = row?.toJSON<{ id: string; transfers: { id: string }[] }>();
        return [found?.id, found?.transfers[0]?.id];
      },
      close: () => db.close(),
    };
  },
  async MikroORM({ url, schema }): Promise<OpenOrm<EntityManager>> {
    const orm = await MikroORM.init({
      clientUrl: url,
      schema,
      entities: [MikroAccount, MikroTransfer],
      // It does not read the options of a URL.
      driverOptions: { options: `-c search_path=${schema}` },
    });
    return {
      orm,
      transaction: (work) => orm.em.fork().transactional((em) => work(em)),
      async add(em, id) {
        const row = await em.findOneOrFail(MikroAccount, { id }, { lockMode: LockMode.PESSIMISTIC_WRITE });
        row.balance++; // sent when the handler has ended
      },
      async join(em) {
        const [row] = await em.find(MikroAccount, { id: "a" }, { populate: ["transfers"] as never });
        return [row?.id, [...(row?.transfers ?? [])][0]?.id];
      },
      close: () => orm.close(),
    };
  },
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- each has a type of its own
} satisfies Record<string, (place: Place) => Promise<OpenOrm<any>>>;

export type SubjectName = keyof typeof subjects;
export const subjectNames = Object.keys(subjects) as readonly SubjectName[];

/** Opens an ORM whose unqualified tables are those of a test's schema. */
export async function openOrm(name: SubjectName, { url, schema }: Place): Promise<OpenOrm<unknown>> {
  const own = new URL(url);
  own.searchParams.set("options", `-c search_path=${schema}`);
  return (await subjects[name]({ url: own.href, schema })) as OpenOrm<unknown>;
}
