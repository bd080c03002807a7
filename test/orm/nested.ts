import type { EntityManager } from "@mikro-orm/postgresql";
import { sql, type Kysely } from "kysely";
import type { Sequelize, Transaction } from "sequelize";
import type { SubjectName } from "./subjects.ts";

type Work = (inner: unknown) => Promise<unknown>;

/** Runs work in a nested transaction, as users of each ORM do. */
export async function nested(name: SubjectName, db: unknown, work: Work): Promise<unknown> {
  if (name === "Prisma") return (db as { $transaction(work: Work): Promise<unknown> }).$transaction(work);
  if (name === "MikroORM") return (db as EntityManager).transactional(work);
  if (name === "Kysely") return inSavepoint(db as Kysely<unknown>, work);
  if (name !== "Sequelize") return (db as { transaction(work: Work): Promise<unknown> }).transaction(work);
  const transaction = db as Transaction & { sequelize: Sequelize };
  return transaction.sequelize.transaction({ transaction }, work);
}

async function inSavepoint(db: Kysely<unknown>, work: Work): Promise<unknown> {
  await sql`savepoint inner_work`.execute(db);
  try {
    return await work(db);
  } catch (error) {
    await sql`rollback to savepoint inner_work`.execute(db);
    throw error;
  } finally {
    await sql`release savepoint inner_work`.execute(db);
  }
}
