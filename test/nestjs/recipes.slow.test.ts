import "reflect-metadata";
import assert from "node:assert/strict";
import test from "node:test";
import type { TransactionHost as Host } from "@nestjs-cls/transactional";
import { Global, Inject, Injectable, Module, type ModuleMetadata } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import type { ClsService as Cls } from "nestjs-cls";
import type pg from "pg";
import { DataSource } from "typeorm";
import { defineConsumer, sent, sql, type MessageHandler } from "../../src/index.ts";
import {
  ConsumerModule,
  injected,
  typeormRepositories,
  type ConsumerModuleOptions,
} from "../../src/nestjs.ts";
import { message } from "../inbox/support.ts";
import { testOrm } from "../orm/test-orm.ts";
import { listSource } from "../inbox/waiting/support.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { clsVersions, type TypeOrmAdapter } from "./cls-versions.ts";

const note = (text: string) => sql`insert into applied (message_id) values (${text})`;

/** A consumer whose source has one payment. */
const onePayment = (
  name: string,
  { pool, schema }: { pool: pg.Pool; schema: string },
  handler: MessageHandler,
) =>
  defineConsumer({
    name,
    pool,
    schema,
    retry: { delayMs: 10 },
    routes: { payments: { source: () => listSource([message("p1")]), handler } },
  });

async function start(t: Scope, metadata: ModuleMetadata): Promise<void> {
  @Global()
  @Module(metadata)
  class App {}
  const app = await NestFactory.createApplicationContext(App, { logger: false, abortOnError: false });
  onTestEnd(t, () => app.close());
}

test("repositories join the transaction of their own message, and work as before outside handlers", async (t) => {
  const { orm, inboxWith, balance } = await testOrm(t, "TypeORM");
  const source = orm as DataSource;
  const accounts = source.getRepository<{ id: string; balance: number }>("account");
  const inbox = inboxWith({ orm, around: typeormRepositories(source) });
  const list = Array.from({ length: 20 }, (_, i) => message(`m${i}`));
  let seen = 0;
  await inbox.processBatch(list, async ({ id }, { afterCommit }) => {
    const row = await accounts.findOneOrFail({ where: { id: "a" }, lock: { mode: "pessimistic_write" } });
    await accounts.save({ ...row, balance: row.balance + 1 });
    await accounts
      .createQueryBuilder()
      .update()
      .set({ balance: () => "balance + 1" })
      .where({ id: "a" })
      .execute();
    await source.transaction((manager) => manager.increment("account", { id: "a" }, "balance", 1));
    afterCommit(() => accounts.count().then(() => seen++));
    if (id === "m7") throw new Error("not now");
  });
  assert.deepEqual([await balance(), seen], [57, 19]);
  await accounts.increment({ id: "a" }, "balance", 1);
  assert.equal(await balance(), 58);
});

type Recipe = (orm: DataSource, cls: Cls, host: Host) => ConsumerModuleOptions["around"];

const transactional: Record<string, Recipe> = {
  typeormRepositories: (orm) => typeormRepositories(orm),
  setTxInstance:
    (_orm, cls, host) =>
    ({ db }, next) =>
      cls.run(() => {
        (host["setTxInstance"] as (tx: unknown) => void)(db);
        return next();
      }),
};

for (const [version, load] of Object.entries(clsVersions))
  for (const [name, around] of Object.entries(transactional)) {
    test(`@Transactional() of ${version} joins the handler's transaction with ${name}`, async (t) => {
      const { ClsModule, ClsService, ClsPluginTransactional, Transactional, TransactionHost, adapter } =
        await load();
      const { orm, pool, schema, balance, effects } = await testOrm(t, "TypeORM");
      let attempts = 0;
      @Injectable()
      class Payments {
        @Inject(TransactionHost) private readonly host!: Host<TypeOrmAdapter>;

        @Transactional()
        async add(): Promise<void> {
          await this.host.tx.increment("account", { id: "a" }, "balance", 5);
        }

        async credit(): Promise<unknown> {
          await this.add();
          if (++attempts === 1) throw new Error("not now");
          return note("done");
        }
      }
      await start(t, {
        imports: [
          ClsModule.forRoot({ global: true, plugins: [new ClsPluginTransactional({ adapter })] }),
          ConsumerModule.forRootAsync({
            inject: [DataSource, ClsService, TransactionHost],
            useFactory: (...parts: Parameters<Recipe>) => ({
              consumer: onePayment("accounting", { pool, schema }, injected(Payments, "credit")),
              orm,
              around: around(...parts),
            }),
          }),
        ],
        providers: [Payments, { provide: DataSource, useValue: orm }],
        exports: [DataSource],
      });
      await until(effects, ({ done }) => done === 1);
      assert.deepEqual([await balance(), attempts], [5, 2]);
    });
  }

for (const name of [
  "TypeORM",
  "Prisma",
  "Drizzle on pg",
  "Kysely",
  "Knex",
  "Sequelize",
  "MikroORM",
] as const) {
  test(`with ${name}, an application starts only if it sets the option orm`, async (t) => {
    const { orm, pool, schema, effects } = await testOrm(t, name);
    const startWith = (consumer: ConsumerModuleOptions["consumer"], more = {}) =>
      start(t, {
        imports: [ConsumerModule.forRoot({ consumer, ...more })],
        providers: [{ provide: "orm", useValue: orm }],
      });
    const paying = (own: string) => onePayment(own, { pool, schema }, () => note("done"));
    await assert.rejects(startWith(paying("forgetful")), { code: "invalid-option", message: /orm: false/ });
    assert.deepEqual(await effects(), {});

    await startWith(paying("with"), { orm });
    await startWith(paying("without"), { orm: false });
    await startWith(paying("declared").with({ orm }));
    await startWith(defineConsumer({ name: "sender", pool, schema, destinations: { mail: () => sent() } }));
    await until(effects, ({ done }) => done === 3);
  });
}
