// The calls that programs make, for each client. The first argument of a call is the global client or a transaction object.
import { createRequire } from "node:module";
import { join } from "node:path";
import { EntitySchema as MikroEntity, MikroORM, type EntityManager } from "@mikro-orm/postgresql";
import { PrismaPg } from "@prisma/adapter-pg";
import { eq, sql as drizzleSql } from "drizzle-orm";
import { drizzle, type NodePgDatabase } from "drizzle-orm/node-postgres";
import { pgTable, text } from "drizzle-orm/pg-core";
import { drizzle as drizzleOnPostgresJs } from "drizzle-orm/postgres-js";
import knex, { type Knex } from "knex";
import { Kysely, PostgresDialect, sql as kyselySql } from "kysely";
import pg from "pg";
import postgresJs, { type Sql } from "postgres";
import { DataTypes, Sequelize, type Transaction } from "sequelize";
import { DataSource, EntitySchema, type EntityManager as TypeOrmManager } from "typeorm";
import { ignore } from "../../../src/errors.ts";
import { installPackages } from "../../support/install-packages.ts";
import { prisma6Client } from "../prisma-6-client.ts";
import { prismaClient } from "../prisma-client.ts";
import type { Library } from "./library.ts";
import { watchFlushes } from "./mikro-orm-flushes.ts";
import type { Kind } from "./program.ts";

/** The global client, or a transaction object. */
export type Handle = object;

type Work<Db> = (db: Db) => Promise<unknown>;

export interface Client<Db = Handle> {
  /** For `defineConsumer`. */
  readonly options: { readonly pool: pg.Pool | Sql; readonly orm: () => object; readonly around?: unknown };
  readonly global: Db;
  /** What a page uses, if that is not `global`. */
  forPage?(): Db;
  /** The client's own outermost transaction. */
  own(work: Work<Db>): PromiseLike<unknown>;
  write(db: Db, id: string): PromiseLike<unknown>;
  query(db: Db, text: string): PromiseLike<unknown>;
  read(db: Db, id: string): Promise<boolean>;
  /** Fails without an SQL error. */
  missing(db: Db): PromiseLike<unknown>;
  transaction(db: Db, work: Work<Db>): PromiseLike<unknown>;
  manual?(db: Db, work: Work<Db>): Promise<unknown>;
  /** Writes a row and a related row in one call. */
  relation?(db: Db, id: string, other: string): PromiseLike<unknown>;
  /** Writes two rows, with a transaction that the client opens by itself. */
  batch?(db: Db, id: string, other: string): PromiseLike<unknown>;
  /** Writes a row, and then fails without an SQL error. */
  halfway?(db: Db, id: string): PromiseLike<unknown>;
  /** Notes a row for the next flush. */
  persist?(db: Db, id: string): void;
  /** Writes a row through a second client, as an error log does. */
  note?(id: string): PromiseLike<unknown>;
  /** Returns a function that says whether this manager has queued a flush behind another, which has failed and left it there. */
  watchFlush?(db: Db): () => boolean;
  /** Whether it lacks a step that has a method here, or needs none. */
  lacks?(kind: Kind, onGlobal: boolean): boolean;
  close(): Promise<unknown>;
}

interface Settings {
  readonly url: string;
  /** Given if the global client must join the handlers' transactions. */
  readonly joins: Library | undefined;
}

export const poolSize = 8;

export const tables = `
  create table account (id text primary key, balance int default 0, xid bigint default txid_current());
  create table transfer (id text primary key, account_id text references account, xid bigint default txid_current());
  insert into account values ('taken')`;

const poolOf = (url: string) => new pg.Pool({ connectionString: url, max: poolSize }).on("error", ignore);
const sqlOf = (url: string) => postgresJs(url, { max: poolSize, onnotice: ignore });
const joinedIf = <Db extends object>({ joins }: Settings, db: Db): Db => joins?.joined(db) ?? db;
const opensTransaction = (kind: Kind): boolean => ["transaction", "manual", "batch"].includes(kind);

function expectRow(rows: readonly unknown[]): void {
  if (rows.length === 0) throw new Error("No such row.");
}

/** Makes the `manual` of a client. */
const byHand =
  <Db, Trx extends Db>(
    begin: (db: Db) => PromiseLike<Trx>,
    end: (trx: Trx, how: "commit" | "rollback") => unknown,
  ) =>
  async (db: Db, work: Work<Db>): Promise<void> => {
    const trx = await begin(db);
    try {
      await work(trx);
    } catch (error) {
      await end(trx, "rollback");
      throw error;
    }
    await end(trx, "commit");
  };

interface Prisma {
  readonly account: Record<"create" | "update" | "findUnique", (args: object) => Promise<unknown>>;
  $executeRawUnsafe(text: string): Promise<unknown>;
  $transaction(work: Promise<unknown>[] | Work<Prisma>, options?: object): Promise<unknown>;
  $disconnect(): Promise<void>;
}

function withPrisma(settings: Settings, client: object): Client<Prisma> {
  const global = joinedIf(settings, client as Prisma);
  const pool = poolOf(settings.url);
  const create = (db: Prisma, id: string, transfers?: object) =>
    db.account.create({ data: { id, transfers } });
  return {
    options: { pool, orm: () => global },
    global,
    own: (work) => global.$transaction(work, { maxWait: 60_000, timeout: 60_000 }),
    write: (db, id) => create(db, id),
    query: (db, query) => db.$executeRawUnsafe(query),
    read: async (db, id) => (await db.account.findUnique({ where: { id } })) !== null,
    missing: (db) => db.account.update({ where: { id: "missing" }, data: { balance: 1 } }),
    transaction: (db, work) => db.$transaction(work),
    relation: (db, id, other) => create(db, id, { create: { id: other } }),
    batch: (db, ...ids) => db.$transaction(ids.map((id) => create(db, id))),
    halfway: (db, id) => create(db, id, { connect: { id: "missing" } }),
    close: () => Promise.all([global.$disconnect(), pool.end()]),
  };
}

const account = pgTable("account", { id: text() });

function withDrizzle(global: NodePgDatabase, pool: pg.Pool | Sql, close: () => Promise<unknown>) {
  return {
    options: { pool, orm: () => global },
    global,
    own: (work) => global.transaction(work),
    write: (db, id) => db.insert(account).values({ id }),
    query: (db, query) => db.execute(drizzleSql.raw(query)),
    read: async (db, id) => (await db.select().from(account).where(eq(account.id, id))).length > 0,
    missing: (db) => db.delete(account).where(eq(account.id, "missing")).returning().then(expectRow),
    transaction: (db, work) => db.transaction(work),
    close,
  } satisfies Client<NodePgDatabase>;
}

interface Namespace {
  get(name: "transaction"): Transaction | undefined;
  set(name: "transaction", value: null): void;
  run(work: () => void): void;
}

export async function clsNamespace(): Promise<Namespace> {
  const folder = await installPackages("cls-hooked", { "cls-hooked": "4.2.2" });
  const cls = createRequire(join(folder, "package.json"))("cls-hooked") as Record<
    "getNamespace" | "createNamespace",
    (name: string) => Namespace
  >;
  return cls.getNamespace("programs") ?? cls.createNamespace("programs");
}

const openers = {
  "prisma-7": async (settings): Promise<Client<Prisma>> =>
    withPrisma(settings, await prismaClient(new PrismaPg({ connectionString: settings.url, max: poolSize }))),

  "prisma-6": async (settings): Promise<Client<Prisma>> => ({
    ...withPrisma(settings, await prisma6Client("public", { connectionString: settings.url, max: poolSize })),
    // It leaks each connection that is lost in a transaction, also without the inbox.
    lacks: (kind, onGlobal) => kind === "kill" || (opensTransaction(kind) && !onGlobal),
  }),

  "drizzle-pg"(settings): Client<NodePgDatabase> {
    const pool = poolOf(settings.url);
    return withDrizzle(joinedIf(settings, drizzle(pool)), pool, () => pool.end());
  },

  "drizzle-postgres-js"(settings): Client<NodePgDatabase> {
    const [own, pool] = [sqlOf(settings.url), sqlOf(settings.url)];
    const close = () => Promise.all([own, pool].map((sql) => sql.end({ timeout: 1 })));
    return withDrizzle(joinedIf(settings, drizzleOnPostgresJs(own)) as never, pool, close);
  },

  "postgres-js"(settings): Client<Sql> {
    const global = joinedIf(settings, sqlOf(settings.url));
    const write = (sql: Sql, id: string) => sql`insert into account (id) values (${id})`;
    const transaction = (sql: Sql & { savepoint?: Sql["begin"] }, work: (own: Sql) => unknown) =>
      (sql.savepoint ?? sql.begin)<unknown>(work as never);
    return {
      options: { pool: global, orm: () => global },
      global,
      own: (work) => transaction(global, work),
      write,
      query: (sql, query) => sql.unsafe(query),
      read: async (sql, id) => (await sql`select from account where id = ${id}`).length > 0,
      missing: (sql) => sql`delete from account where id = 'missing' returning id`.then(expectRow),
      transaction,
      batch: (sql, ...ids) => transaction(sql, (own) => ids.map((id) => write(own, id))),
      close: () => global.end({ timeout: 1 }),
    };
  },

  kysely(settings): Client<Kysely<{ account: { id: string } }>> {
    type Db = Kysely<{ account: { id: string } }>;
    const pool = poolOf(settings.url);
    const global: Db = joinedIf(settings, new Kysely({ dialect: new PostgresDialect({ pool }) }));
    return {
      options: { pool, orm: () => global },
      global,
      own: (work) => global.transaction().execute(work),
      write: (db, id) => db.insertInto("account").values({ id }).execute(),
      query: (db, query) => kyselySql.raw(query).execute(db),
      read: async (db, id) =>
        (await db.selectFrom("account").select("id").where("id", "=", id).execute()).length > 0,
      missing: (db) =>
        db.deleteFrom("account").where("id", "=", "missing").returning("id").executeTakeFirstOrThrow(),
      transaction: (db, work) => db.transaction().execute(work),
      manual: byHand(
        (db: Db) => db.startTransaction().execute(),
        (trx, how) => trx[how]().execute(),
      ),
      lacks: (kind, onGlobal) => opensTransaction(kind) && !onGlobal,
      close: () => pool.end(),
    };
  },

  knex(settings): Client<Knex> {
    const log = { warn: ignore, error: ignore };
    const plain = knex({ client: "pg", connection: settings.url, pool: { min: 0, max: poolSize }, log });
    const [global, pool] = [joinedIf(settings, plain), poolOf(settings.url)];
    return {
      options: { pool, orm: () => global },
      global,
      own: (work) => global.transaction(work),
      write: (db, id) => db("account").insert({ id }),
      query: (db, query) => db.raw(query),
      read: async (db, id) => (await db("account").where({ id })).length > 0,
      missing: (db) => db("account").where({ id: "missing" }).delete().returning("id").then(expectRow),
      transaction: (db, work) => db.transaction(work),
      manual: byHand(
        (db: Knex) => db.transaction(),
        (trx, how) => trx[how](),
      ),
      batch: (db, id, other) => db.batchInsert("account", [{ id }, { id: other }], 1),
      close: () => Promise.all([global.destroy(), pool.end()]),
    };
  },

  async typeorm({ url, joins }): Promise<Client<TypeOrmManager>> {
    const columns = { id: { type: "text", primary: true } } as const;
    const transfers = {
      type: "one-to-many",
      target: "transfer",
      inverseSide: "account",
      cascade: true,
    } as const;
    const owner = { type: "many-to-one", target: "account", joinColumn: { name: "account_id" } } as const;
    const entities = [
      new EntitySchema<{ id: string; transfers: object[] }>({
        name: "account",
        columns,
        relations: { transfers },
      }),
      new EntitySchema<{ id: string; account: object }>({
        name: "transfer",
        columns,
        relations: { account: owner },
      }),
    ];
    const source = new DataSource({ type: "postgres", url, entities, poolSize, poolErrorHandler: ignore });
    const [{ manager: global }, pool] = [await source.initialize(), poolOf(url)];
    return {
      options: { pool, orm: () => source, around: joins?.typeormRepositories(source) },
      global,
      own: (work) => source.transaction(work),
      write: (db, id) => db.getRepository("account").insert({ id }),
      query: (db, query) => db.query(query),
      read: (db, id) => db.getRepository("account").existsBy({ id }),
      missing: (db) => db.getRepository("account").findOneByOrFail({ id: "missing" }),
      transaction: (db, work) => (db === global ? source : db).transaction(work),
      relation: (db, id, other) => db.getRepository("account").save({ id, transfers: [{ id: other }] }),
      lacks: (kind) => kind === "timer",
      close: () => Promise.all([source.destroy(), pool.end()]),
    };
  },

  async "mikro-orm"({ url }): Promise<Client<EntityManager>> {
    const id = { type: "text", primary: true } as const;
    const Account = new MikroEntity<{ id: string }>({ name: "account", properties: { id } });
    const Transfer = new MikroEntity<{ id: string; account: { id: string } }>({
      name: "transfer",
      properties: { id, account: { kind: "m:1", entity: () => Account } },
    });
    const orm = await MikroORM.init({
      clientUrl: url,
      entities: [Account, Transfer],
      pool: { min: 0, max: poolSize },
      schemaGenerator: { ignoreSchema: ["inbox"] },
      // It does not read the options of a URL.
      driverOptions: Object.fromEntries(new URL(url).searchParams),
    });
    const pool = poolOf(url);
    return {
      options: { pool, orm: () => orm },
      global: orm.em,
      forPage: () => orm.em.fork(),
      own: (work) => orm.em.fork().transactional(work),
      write: (em, name) => em.insert(Account, { id: name }),
      query: (em, query) => em.execute(query),
      read: async (em, name) => (await em.count(Account, { id: name })) > 0,
      missing: (em) => em.findOneOrFail(Account, { id: "missing" }),
      transaction: (em, work) => em.transactional(work),
      relation: (em, name, other) =>
        em.persist(em.create(Transfer, { id: other, account: em.create(Account, { id: name }) })).flush(),
      persist: (em, name) => void em.persist(em.create(Account, { id: name })),
      watchFlush: watchFlushes(),
      lacks: (kind) => kind === "timer",
      close: () => Promise.all([orm.close(), pool.end()]),
    };
  },

  async sequelize({ url, joins }): Promise<Client<Transaction>> {
    const namespace = joins && (await clsNamespace());
    // `useCLS` holds for all clients of a process, and cannot be turned off.
    if (namespace) Sequelize.useCLS(namespace);
    else Reflect.deleteProperty(Sequelize, "_cls");
    const define = { timestamps: false, freezeTableName: true };
    const orm = new Sequelize(url, { logging: false, pool: { max: poolSize }, define });
    const columns = () => ({ id: { type: DataTypes.TEXT, primaryKey: true } });
    const [Account, Transfer] = [orm.define("account", columns()), orm.define("transfer", columns())];
    Account.hasMany(Transfer, { foreignKey: "account_id" });
    const second = new Sequelize(url, { logging: false, pool: { max: 2 }, define });
    const Note = second.define("account", columns());
    const noteForms = [
      (id: string) => second.query(`insert into account (id) values ('${id}')`),
      (id: string) => Note.create({ id }),
      (id: string) => Note.findOrCreate({ where: { id } }),
      (id: string) => second.transaction(below(global), () => Note.create({ id })),
    ];
    const [global, pool] = [{} as Transaction, poolOf(url)];
    const on = (transaction: Transaction) => (transaction === global ? {} : { transaction });
    // Without a parent, Sequelize 6 begins a transaction on another connection, which the inbox refuses.
    const below = (db: Transaction) => ({
      transaction: (db === global ? namespace?.get("transaction") : db) ?? null,
    });
    return {
      options: { pool, orm: () => orm },
      global,
      own: (work) => orm.transaction(work),
      write: (db, id) => Account.create({ id }, on(db)),
      query: (db, query) => orm.query(query, on(db)),
      read: async (db, id) => (await Account.findByPk(id, on(db))) !== null,
      missing: (db) => Account.findByPk("missing", { rejectOnEmpty: true, ...on(db) }),
      transaction: (db, work) => orm.transaction(below(db), work),
      manual: byHand(
        (db: Transaction) => orm.transaction(below(db)),
        (trx, how) => trx[how](),
      ),
      relation: (db, id, other) =>
        Account.create({ id, transfers: [{ id: other }] }, { include: Transfer, ...on(db) }),
      async batch(db, ...ids) {
        await Promise.all(ids.map((id) => Account.findOrCreate({ where: { id }, ...on(db) })));
      },
      // A name ends with its number in the program, so four notes have all forms.
      note: (id) => noteForms[Number(id.split("/").at(-1)) % noteForms.length]!(id),
      close: () => Promise.all([orm.close(), second.close(), pool.end()]),
    };
  },
} satisfies Record<string, (settings: Settings) => unknown>;

export type ClientName = keyof typeof openers;

/** Sequelize comes last, because its namespace slows all later promises of a process. */
export const clientNames = Object.keys(openers) as readonly ClientName[];

export const openClient = async (name: ClientName, settings: Settings): Promise<Client> =>
  (await openers[name](settings)) as Client;
