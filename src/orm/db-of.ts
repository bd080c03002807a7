/* eslint-disable @typescript-eslint/no-explicit-any -- the patterns must match whatever an ORM's own types say */

/**
 * The type of a handler's `db`: what your ORM passes to the callback of its own transaction function. It is read from the
 * type of your own object, so it is exactly your ORM's, in any version.
 */
export type DbOf<Orm> = Orm extends { $transaction(work: (tx: infer Db) => any, options?: any): any }
  ? Db // Prisma 7
  : Orm extends { getQueryInterface(): any; transaction(): Promise<infer Db> }
    ? Db // Sequelize
    : Orm extends { createQueryRunner(): any; readonly manager: infer Db }
      ? Db // TypeORM
      : Orm extends { em: infer Db }
        ? Db // MikroORM
        : Orm extends { transaction(): { execute(work: (trx: infer Db) => any): any } }
          ? Db // Kysely
          : Orm extends { transaction(work: (tx: infer Db) => any): any }
            ? Db // Drizzle, Knex, Prisma 8
            : Orm extends { connect(done: (error: any, client: infer Client, release: any) => any): any }
              ? Pick<NonNullable<Client>, "query" & keyof NonNullable<Client>> // pg
              : Orm extends { reserve(): any; begin(options: string, work: (sql: infer Db) => any): any }
                ? Db // postgres.js
                : undefined;
