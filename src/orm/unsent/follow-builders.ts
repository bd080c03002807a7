import { hasMethods } from "../orm-kind.ts";
import { compilesToWrite, replaceInClass } from "./class-methods.ts";
import { followChain, type Chain } from "./follow-chain.ts";
import { followKnex } from "./knex-builders.ts";
import { followPrisma } from "./prisma-queries.ts";

const hasAny =
  (...names: readonly string[]) =>
  (given: object): boolean =>
    names.some((name) => hasMethods(given, name));

const drizzle: Chain = {
  isBuilder: hasAny("toSQL", "set", "values", "select", "from"),
  isWrite: (builder: { toSQL(): { sql: string } }) => compilesToWrite(() => builder.toSQL().sql),
};

/** Drizzle's `db.execute`. Even its `select` may call a function that writes. */
const drizzleRaw: Chain = { isBuilder: hasAny("getQuery"), isWrite: () => true };

const kysely: Chain = {
  isBuilder: hasAny("compile", "selectFrom", "using", "thenDoNothing"),
  isWrite: (builder: { compile(): { sql: string } }) => compilesToWrite(() => builder.compile().sql),
};

/** The query builders of TypeORM and MikroORM. */
const queryBuilder: Chain = {
  isBuilder: hasAny("getQuery"),
  isWrite: (builder: { getQuery(): string }) => compilesToWrite(() => builder.getQuery()),
};

function followResults(sample: unknown, names: readonly string[], chain: Chain): void {
  replaceInClass(sample, names, (call, args, self) => {
    const result = call(args);
    return result === self ? result : followChain(result, chain);
  });
}

function followDrizzle(db: { readonly $primary?: object }): void {
  followResults(db.$primary ?? db, ["insert", "update", "delete", "with"], drizzle);
  followResults(db.$primary ?? db, ["execute"], drizzleRaw);
}

const kyselyWrites = ["insertInto", "updateTable", "deleteFrom", "mergeInto", "with", "withRecursive"];
const typeormWrites = ["insert", "update", "delete", "softDelete", "restore"];

type Manager = { createQueryBuilder(): object };

const followMikroOrm = (em: object): void => followResults(em, ["createQueryBuilder"], queryBuilder);

/** By the name of its `OrmKind`. Sequelize has no lazy queries. Those of postgres.js are noted where they are made. */
const followers: Readonly<Record<string, (given: never) => void>> = {
  Drizzle: followDrizzle,
  Kysely: (db: object) => followResults(db, kyselyWrites, kysely),
  Knex: followKnex,
  Prisma: followPrisma,
  TypeORM: (source: Manager) => followResults(source.createQueryBuilder?.(), typeormWrites, queryBuilder),
  MikroORM: (given: { readonly em?: object }) => followMikroOrm(given.em ?? given),
};

/** From now on, notes each write that a handler builds with this ORM. `given`: the ORM, or one of its transactions. */
export const followBuilders = (given: unknown, kind: { readonly name: string } | undefined): void =>
  followers[kind?.name ?? ""]?.(given as never);
