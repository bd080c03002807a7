import "reflect-metadata";
import assert from "node:assert/strict";
import test from "node:test";
import { ClsPluginTransactional, Transactional, TransactionHost } from "@nestjs-cls/transactional";
import { TransactionalAdapterTypeOrm } from "@nestjs-cls/transactional-adapter-typeorm";
import { Global, Inject, Injectable, Module, type ModuleMetadata } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { ClsModule, ClsService } from "nestjs-cls";
import { DataSource } from "typeorm";
import { z } from "zod";
import { sql, type HandlerContext, type Message, type MessageHandler } from "../../src/index.ts";
import {
  InboxHandler,
  InboxModule,
  typeormRepositories,
  type InboxHandlerOptions,
  type InboxModuleOptions,
} from "../../src/nestjs.ts";
import { message, testInbox } from "../inbox/support.ts";
import { testOrm } from "../orm/test-orm.ts";
import { listSource } from "../inbox/waiting/support.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { until } from "../support/wait.ts";

const accounting = { consumer: "accounting", source: "payments" };
const note = (text: string) => sql`insert into applied (message_id) values (${text})`;
const onePayment = { sources: { payments: () => listSource([message("p1")]) }, retry: { delayMs: 10 } };

async function start(t: Scope, metadata: ModuleMetadata): Promise<void> {
  @Global()
  @Module(metadata)
  class App {}
  const app = await NestFactory.createApplicationContext(App, { logger: false, abortOnError: false });
  onTestEnd(t, () => app.close());
}

function method(options: Partial<InboxHandlerOptions>, handler: MessageHandler = () => undefined) {
  class Payments {
    @InboxHandler({ ...accounting, ...options })
    handle(one: Message, context: HandlerContext): unknown {
      return handler(one, context);
    }
  }
  return Payments;
}

test("methods of several classes handle the types of one consumer, in the order of their key", async (t) => {
  const { store, pool } = await testInbox(t);
  const list = ["paid", "new", "closed", "paid"].map((type, i) =>
    message(`m${i}`, { type, key: "a", payload: `${i}` }),
  );
  await start(t, {
    imports: [InboxModule.forRoot({ store, sources: { payments: () => listSource(list) } })],
    providers: [
      method({ type: "paid", payloadSchema: z.number().transform((n) => `paid ${n}`) }, ({ data }) =>
        note(data as string),
      ),
      method({ type: "closed" }, () => note("closed")),
      method({}, () => note("other")),
    ],
  });
  const { rows } = await until(
    () => pool.query<{ message_id: string }>("select message_id from applied order by at"),
    ({ rowCount }) => rowCount === 4,
  );
  assert.deepEqual(
    rows.map((row) => row.message_id),
    ["paid 0", "other", "closed", "paid 3"],
  );
});

test("methods that contradict each other keep the application from starting", async (t) => {
  const { store } = await testInbox(t);
  const cases: readonly [Partial<InboxHandlerOptions>[], RegExp][] = [
    [[{ type: "a" }], /needs a rule for other types/],
    [[{ type: "a", others: "ignore" }, { type: "a" }], /a type of its own/],
    [
      [
        { type: "a", others: "ignore" },
        { type: "b", source: "refunds" },
      ],
      /differ in the option source/,
    ],
    [[{ type: "a", others: "ignore" }, {}], /Leave the option others out/],
  ];
  for (const [methods, error] of cases) {
    const imports = [InboxModule.forRoot({ store, ...onePayment })];
    await assert.rejects(start(t, { imports, providers: methods.map((options) => method(options)) }), error);
  }
});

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

type Recipe = (orm: DataSource, cls: ClsService, host: TransactionHost) => InboxModuleOptions["around"];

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

for (const [name, around] of Object.entries(transactional)) {
  test(`@Transactional() joins the handler's transaction with ${name}`, async (t) => {
    const { orm, store, balance, effects } = await testOrm(t, "TypeORM");
    let attempts = 0;
    @Injectable()
    class Payments {
      @Inject(TransactionHost) private readonly host!: TransactionHost<TransactionalAdapterTypeOrm>;

      @Transactional()
      async add(): Promise<void> {
        await this.host.tx.increment("account", { id: "a" }, "balance", 5);
      }

      @InboxHandler(accounting)
      async credit(): Promise<unknown> {
        await this.add();
        if (++attempts === 1) throw new Error("not now");
        return note("done");
      }
    }
    const adapter = new TransactionalAdapterTypeOrm({ dataSourceToken: DataSource });
    await start(t, {
      imports: [
        ClsModule.forRoot({ global: true, plugins: [new ClsPluginTransactional({ adapter })] }),
        InboxModule.forRootAsync({
          inject: [DataSource, ClsService, TransactionHost],
          useFactory: (...parts: Parameters<Recipe>) => ({
            store,
            orm,
            around: around(...parts),
            ...onePayment,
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
  test(`${name} without the option orm: a change is not repeated, and a handler that only reads is retried`, async (t) => {
    const { orm, store, transaction, add, join, balance, quarantined, effects } = await testOrm(t, name);
    const { logger, logged } = keepLog();
    const failsOnce =
      (work: (db: unknown) => Promise<unknown>, attempts = 0): MessageHandler =>
      async () => {
        await transaction(work);
        if (++attempts === 1) throw new Error("not now");
        return note("done");
      };
    await start(t, {
      imports: [InboxModule.forRoot({ store, logger, ...onePayment })],
      providers: [
        { provide: "orm", useValue: orm },
        method(
          { consumer: "writes" },
          failsOnce((db) => add(db, "a")),
        ),
        method({ consumer: "reads" }, failsOnce(join)),
        method(
          { consumer: "on purpose", orm: false },
          failsOnce((db) => add(db, "a")),
        ),
      ],
    });
    await until(async () => ((await effects())["done"] ?? 0) + (await quarantined()).length >= 3);
    assert.deepEqual(
      [await balance(), (await quarantined()).map(({ code }) => code)],
      [3, ["invalid-handler"]],
    );
    assert.equal(logged.filter((line) => line.includes("does not commit with its message")).length, 2);
  });
}
