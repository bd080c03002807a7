// Nested transactions in a process that does not import `joined`, which changes how handlers are called.
import assert from "node:assert/strict";
import test from "node:test";
import type { Knex } from "knex";
import type { Sequelize, Transaction } from "sequelize";
import type { DataSource, EntityManager } from "typeorm";
import { ignore } from "../../src/errors.ts";
import { tasks } from "../../src/orm/handler-scope.ts";
import { message } from "../inbox/support.ts";
import { testOrm } from "./test-orm.ts";

const pay = "update account set balance = balance + 1 where id = 'a'";
const fail = (): Promise<never> => Promise.reject(new Error("no"));

const handlers = {
  "Knex: the handler ends with its commit": async (db: Knex) => {
    const trx = await db.transaction();
    await trx.raw(pay);
    await trx.commit();
  },
  "Knex: a read calls a function beside a transaction that rolls back": async (db: Knex) => {
    await db.raw(pay);
    const trx = await db.transaction();
    await db.raw("select date_trunc('day', now())");
    await trx.rollback();
  },
  "Sequelize: a hook throws after the commit": (db: Transaction, orm: Sequelize) =>
    orm
      .transaction({ transaction: db }, async (transaction) => {
        transaction.afterCommit(fail);
        await orm.query(pay, { transaction });
      })
      .catch(ignore),
  "TypeORM: a subscriber writes after a rollback": (db: EntityManager, orm: DataSource) => {
    orm.subscribers.push({
      afterTransactionRollback: ({ manager }) => manager.transaction((inner) => inner.query(pay)),
    });
    return db.transaction(fail).catch(ignore);
  },
};

for (const [name, handler] of Object.entries(handlers))
  test(name, async (t) => {
    const { inbox, orm, balance } = await testOrm(t, name.split(":")[0] as "Knex");
    const { error } = await inbox.process(message("m"), (_, { db }) => handler(db as never, orm as never));
    assert.deepEqual([error, await balance(), tasks.areWanted], [undefined, 1, false]);
  });
