// Each client that `joined` covers, as an application has it: a global object, and service functions that use only that.
import { PrismaPg } from "@prisma/adapter-pg";
import { eq, sql as drizzleSql } from "drizzle-orm";
import { drizzle, type NodePgDatabase } from "drizzle-orm/node-postgres";
import { pgTable, text, withReplicas } from "drizzle-orm/pg-core";
import { drizzle as drizzleOnPostgresJs } from "drizzle-orm/postgres-js";
import knex from "knex";
import { Kysely, PostgresDialect } from "kysely";
import pg from "pg";
import postgresJs from "postgres";
import postgresJs4 from "postgres-4";
import { prisma6Client } from "../prisma-6-client.ts";
import { prismaClient } from "../prisma-client.ts";

type Write = (id: string) => PromiseLike<unknown>;

/** An application over the table `orders`. */
export interface Application {
  readonly orm: object;
  /** The pool that the inbox shares with it. */
  readonly pool: pg.Pool | postgresJs.Sql;
  readonly write: Write;
  readonly has: (id: string) => Promise<boolean>;
  /** Writes through each kind of model, statement or derived client that a module takes at import. */
  readonly early: readonly Write[];
  readonly transaction: (
    work: (write: Write) => Promise<unknown>,
    isSerializable?: boolean,
  ) => Promise<unknown>;
  /** The array form of a transaction, if there is one. */
  readonly writeAll?: (ids: readonly string[]) => Promise<unknown>;
  readonly close: () => Promise<unknown>;
}

export interface Place {
  /** Its search path leads to `schema`. */
  readonly url: string;
  readonly schema: string;
  readonly join: <Client extends object>(client: Client) => Client;
}

export const poolSize = 4;
const poolOf = (url: string) => new pg.Pool({ connectionString: url, max: poolSize });
const sqlOf = (url: string, connect = postgresJs) =>
  connect(url, { max: poolSize, onnotice: () => undefined });

const orders = pgTable("orders", { id: text().primaryKey() });
const tables = { schema: { orders } };

function withDrizzle(db: NodePgDatabase<typeof tables.schema>) {
  const prepared = db
    .insert(orders)
    .values({ id: drizzleSql.placeholder("id") })
    .prepare("order");
  const builder = db.insert(orders);
  return {
    orm: db,
    write: (id) => db.insert(orders).values({ id }),
    has: async (id) =>
      (await db.query.orders.findFirst({ where: eq(orders.id, id) })) !== undefined &&
      (await db.select().from(orders).where(eq(orders.id, id))).length === 1,
    early: [(id) => prepared.execute({ id }), (id) => builder.values({ id })],
    transaction: (work, isSerializable) =>
      db.transaction(
        (tx) => work((id) => tx.insert(orders).values({ id })),
        isSerializable ? { isolationLevel: "serializable" } : undefined,
      ),
  } satisfies Partial<Application>;
}

function withPostgresJs(sql: postgresJs.Sql): Application {
  const { unsafe } = sql;
  const table = sql`${sql("orders")}`;
  return {
    orm: sql,
    pool: sql,
    write: (id) => sql`insert into orders ${sql({ id })}`,
    has: async (id) => (await sql`select from orders where id = ${id}`).count === 1,
    early: [
      (id) => unsafe("insert into orders values ($1)", [id]),
      (id) => sql`insert into ${table} values (${id})`,
    ],
    transaction: (work, isSerializable) =>
      sql.begin(isSerializable ? "isolation level serializable" : "", (tx) =>
        work((id) => tx`insert into orders values (${id})`),
      ),
    writeAll: (ids) => sql.begin((tx) => ids.map((id) => tx`insert into orders values (${id})`)),
    close: () => sql.end({ timeout: 5 }),
  };
}

/** The part of a generated client that the application uses. */
export interface Prisma {
  readonly order: Record<"create" | "findUnique", (args: object) => Promise<unknown>>;
  $extends(extension: object): Prisma;
  $executeRawUnsafe(text: string): Promise<unknown>;
  $transaction(work: Promise<unknown>[] | ((tx: Prisma) => unknown), options?: object): Promise<unknown[]>;
  $disconnect(): Promise<void>;
}

interface Operation {
  readonly args: object;
  readonly query: (args: object) => Promise<unknown>;
}

/** Makes the application from a client of any version of Prisma. */
export function withPrisma(prisma: Prisma, pool: pg.Pool): Application {
  const { order } = prisma;
  const extended = (create: (operation: Operation) => unknown) =>
    prisma.$extends({ query: { order: { create } } }).order;
  const models = [
    order,
    extended(({ args, query }) => query(args)),
    // The usual extension for row-level security.
    extended(({ args, query }) =>
      prisma.$transaction([prisma.$executeRawUnsafe("set local app.tenant = 'a'"), query(args)]),
    ),
  ];
  const write = (id: string, client = prisma) => client.order.create({ data: { id } });
  const patient = { maxWait: 60_000, timeout: 60_000 };
  return {
    orm: prisma,
    pool,
    write: (id) => write(id),
    has: async (id) => (await prisma.order.findUnique({ where: { id } })) !== null,
    early: models.map((model) => (id) => model.create({ data: { id } })),
    transaction: (work, isSerializable) =>
      prisma.$transaction((tx) => work((id) => write(id, tx)), {
        ...patient,
        ...(isSerializable && { isolationLevel: "Serializable" }),
      }),
    writeAll: (ids) => prisma.$transaction(ids.map((id) => write(id))),
    close: () => prisma.$disconnect().then(() => pool.end()),
  };
}

export const clients: Record<string, (place: Place) => Application | Promise<Application>> = {
  async "Prisma 6"({ url, schema, join }) {
    const client = await prisma6Client(schema, { connectionString: url, max: poolSize });
    return withPrisma(join(client as unknown as Prisma), poolOf(url));
  },
  async "Prisma 7"({ url, schema, join }) {
    const client = await prismaClient(new PrismaPg({ connectionString: url, max: poolSize }, { schema }));
    return withPrisma(join(client as unknown as Prisma), poolOf(url));
  },
  "Drizzle on pg"({ url, join }) {
    const db = join(drizzle(poolOf(url), tables));
    const { early, ...rest } = withDrizzle(db);
    const raw: Write = (id) => db.$client.query("insert into orders values ($1)", [id]);
    return { ...rest, early: [...early, raw], pool: db.$client, close: () => db.$client.end() };
  },
  "Drizzle with replicas"({ url, join }) {
    const [pool, replica] = [poolOf(url), poolOf(url)];
    const db = join(withReplicas(drizzle(pool, tables), [drizzle(replica, tables)]));
    return { ...withDrizzle(db), pool, close: () => Promise.all([pool.end(), replica.end()]) };
  },
  "Drizzle on postgres.js"({ url, join }) {
    const pool = sqlOf(url);
    const db = join(drizzleOnPostgresJs(pool, tables));
    return { ...withDrizzle(db as never), pool, close: () => pool.end({ timeout: 5 }) };
  },
  Kysely({ url, schema, join }) {
    const pool = poolOf(url);
    const db = join(new Kysely<{ orders: { id: string } }>({ dialect: new PostgresDialect({ pool }) }));
    const builders = [db.insertInto("orders"), db.withSchema(schema).insertInto("orders")];
    const write = (id: string, client = db) => client.insertInto("orders").values({ id }).execute();
    return {
      orm: db,
      pool,
      write: (id) => write(id),
      has: async (id) =>
        (await db.selectFrom("orders").selectAll().where("id", "=", id).execute()).length === 1,
      early: builders.map((builder) => (id) => builder.values({ id }).execute()),
      transaction: (work, isSerializable) =>
        (isSerializable ? db.transaction().setIsolationLevel("serializable") : db.transaction()).execute(
          (trx) => work((id) => write(id, trx)),
        ),
      close: () => pool.end(),
    };
  },
  Knex({ url, join }) {
    const pool = poolOf(url);
    const db = join(knex({ client: "pg", connection: url, pool: { min: 0, max: poolSize } }));
    const builders = [db("orders"), db.withUserParams({ tenant: "a" })("orders")];
    return {
      orm: db,
      pool,
      write: (id) => db("orders").insert({ id }),
      has: async (id) => (await db("orders").where({ id })).length === 1,
      early: builders.map((builder) => (id) => builder.clone().insert({ id })),
      transaction: (work, isSerializable) =>
        db.transaction(
          (trx) => work((id) => trx("orders").insert({ id })),
          isSerializable ? { isolationLevel: "serializable" } : {},
        ),
      close: () => Promise.all([db.destroy(), pool.end()]),
    };
  },
  "postgres.js": ({ url, join }) => withPostgresJs(join(sqlOf(url))),
  "postgres.js 4": ({ url, join }) => withPostgresJs(join(sqlOf(url, postgresJs4 as never))),
};
