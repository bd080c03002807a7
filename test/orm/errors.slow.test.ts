import assert from "node:assert/strict";
import { test } from "node:test";
import type { EntityManager as MikroManager } from "@mikro-orm/postgresql";
import { sql } from "drizzle-orm";
import type { NodePgDatabase } from "drizzle-orm/node-postgres";
import type { Knex } from "knex";
import type { Kysely } from "kysely";
import type { Sequelize, Transaction } from "sequelize";
import type { EntityManager } from "typeorm";
import { createAdmin, quarantine } from "../../src/index.ts";
import { message } from "../inbox/support.ts";
import { keepLog } from "../support/log.ts";
import type { Prisma8Client } from "./prisma-8-client.ts";
import { MikroAccount, subjectNames } from "./subjects.ts";
import { testOrm } from "./test-orm.ts";

interface Account {
  id: string;
  balance: number;
}

interface Calls {
  insert(db: never, row: Account, orm: never): PromiseLike<unknown>;
  /** Calls that the ORM refuses by itself, each with the reason that must remain. */
  readonly refused?: readonly (readonly [RegExp, (db: never, orm: never) => Promise<unknown>])[];
}

interface Prisma {
  readonly account: { create(query: { data: object }): Promise<unknown> };
}

const secret = "SECRET - it's\n\nSECRET";

const calls: Readonly<Record<string, Calls>> = {
  Drizzle: {
    insert: (db: NodePgDatabase, { id, balance }) =>
      db.execute(sql`insert into account values (${id}, ${balance} - 1)`),
  },
  Kysely: {
    insert: (db: Kysely<{ account: Account }>, row) => db.insertInto("account").values(row).execute(),
  },
  Knex: { insert: (db: Knex, row) => db("account").insert({ ...row, balance: db.raw("9999 - 1") }) },
  Prisma: {
    insert: (db: Prisma, data) => db.account.create({ data }),
    refused: [
      [
        /^PrismaClientValidationError: Argument `balance`: Invalid value provided. Expected Int, provided String.$/,
        (db: Prisma) => db.account.create({ data: { id: secret, balance: secret } }),
      ],
    ],
  },
  "Prisma 8": {
    insert: (db: unknown, row, orm: Prisma8Client) => orm.modelsOf(db).Account.create(row),
    refused: [
      [
        /must be a bigint/,
        (db: unknown, orm: Prisma8Client) => orm.modelsOf(db).Total.create({ id: "a", cents: secret }),
      ],
    ],
  },
  TypeORM: {
    insert: (db: EntityManager, row) => db.insert("account", row),
    refused: [
      [/any entity of type "account"$/, (db: EntityManager) => db.findOneByOrFail("account", { id: secret })],
    ],
  },
  Sequelize: {
    insert: (transaction: Transaction, row, orm: Sequelize) =>
      orm.model("account").create({ ...row }, { transaction }),
    refused: [
      [
        /^Invalid value …$/,
        (transaction: Transaction, orm: Sequelize) =>
          orm.model("account").findOne({ where: { id: { secret } }, transaction }),
      ],
    ],
  },
  MikroORM: {
    insert: (db: MikroManager, row) => db.insert(MikroAccount, row),
    refused: [
      [/account not found$/, (db: MikroManager) => db.findOneOrFail(MikroAccount, { id: secret })],
      [
        /account.balance is required, 'undefined' found$/,
        (db: MikroManager) => db.persist(db.create(MikroAccount, { id: secret }, { partial: true })).flush(),
      ],
    ],
  },
};

for (const name of subjectNames)
  test(`errors of ${name} lead with their cause, make one group, and quote no values`, async (t) => {
    const { inboxWith, store, orm, pool } = await testOrm(t, name);
    const { insert, refused = [] } = calls[name] ?? calls[name.split(" ")[0]!]!;
    const { logger, logged } = keepLog();
    const inbox = inboxWith({ store, orm, logger, retry: { maxAttempts: 1 } });
    const admin = createAdmin({ store });
    let sent = 0;
    const errorOf = async (work: (db: never, orm: never) => PromiseLike<unknown>): Promise<string> => {
      const { error } = await inbox.process(message(`m${sent++}`), async (_message, { db }) => {
        await work(db as never, orm as never);
      });
      return error?.message ?? "";
    };
    const tooRich = async (db: never, city: string): Promise<unknown> =>
      insert(db, { id: `${secret} ${city}`, balance: 9_999 }, orm as never);

    const cause = /^(?:\w+: )?new row for relation "account" violates check constraint "\w+" \(23514\)/;
    assert.match(await errorOf((db) => tooRich(db, "Oslo")), cause);
    const wrapped = await errorOf((db) =>
      tooRich(db, "Lima").catch((error: Error) => {
        throw new Error(`No account in Lima: ${error.message}`, { cause: error });
      }),
    );
    assert.match(wrapped, cause);
    assert.match(wrapped, /; which caused No account in Lima: /);
    assert.deepEqual(
      (await admin.groupQuarantine()).map(({ count }) => count),
      [2],
    );

    const copying = (_message: unknown, { db }: { db: unknown }) =>
      tooRich(db as never, "Rome").catch((error: Error) => quarantine(error.message));
    assert.equal((await inbox.process(message("copied"), copying)).outcome, "rejected");
    assert.doesNotMatch(JSON.stringify((await inbox.dryRun(message("tried"), copying)).answer), /SECRET/);

    for (const [reason, call] of refused) assert.match(await errorOf(call), reason);
    assert.match(logged.join(), /violates check constraint/);
    assert.doesNotMatch(logged.join(), /SECRET|\\u000a|\(at [^)]*runtime/);
    assert.doesNotMatch(JSON.stringify(await admin.listQuarantine()), /SECRET|9999 -|9999,/);

    await pool.query(`create function refuse() returns trigger language plpgsql as
                        $$ begin raise 'Update of a closed account - Zürich 17'; end $$;
                      create trigger refuse before insert on account for each row execute function refuse()`);
    assert.match(
      await errorOf((db) => tooRich(db, "Bern")),
      /^(?:\w+: )?Update of a closed account - Zürich 17 \(P0001\)/,
    );
  });
