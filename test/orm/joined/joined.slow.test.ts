// One table: each client that `joined` covers, against each case, with own and with shared transactions.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import test from "node:test";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { ignore } from "../../../src/errors.ts";
import { ignored } from "../../../src/index.ts";
import * as firstCopy from "../../../src/joined.ts";
import { gate } from "../../support/wait.ts";
import { subjectNames } from "../subjects.ts";
import { testOrm } from "../test-orm.ts";
import { clients } from "./clients.ts";
import { fail, openScene, type Scene } from "./scene.ts";

type Calls = typeof firstCopy;

/** Loads the entry point once more, as a second bundle of Next.js or a hot reload does. */
async function loadCopy(): Promise<Calls> {
  const directory = mkdtempSync(join(tmpdir(), "inbox-joined-"));
  const outfile = join(directory, "joined.mjs");
  const entryPoints = [resolve(import.meta.dirname, "../../../src/joined.ts")];
  await build({ entryPoints, outfile, bundle: true, minify: true, platform: "node", format: "esm" });
  return import(pathToFileURL(outfile).href).finally(() =>
    rmSync(directory, { recursive: true }),
  ) as Promise<Calls>;
}

const sealed = (error: Error): boolean =>
  /after that handler was rolled back/.test(`${error.message} ${(error.cause as Error)?.message}`);

const cases: Record<string, (scene: Scene, calls: Calls) => Promise<void>> = {
  async "writes commit and roll back with their message, and reads see them"({
    handle,
    write,
    has,
    takeRows,
  }) {
    const outcomes = await handle(
      async ({ id }) => {
        await write(id);
        assert.ok(await has(id));
        if (id === "c") fail();
        return id === "e" ? ignored("no such team") : undefined;
      },
      {},
      [..."abcdef"],
    );
    assert.match(outcomes, /^applied,applied,[^,]*midway,applied,applied,applied$/);
    assert.deepEqual(await takeRows(), [..."abdf"]);
  },

  async "a query that the handler returns joins"({ handle, write, takeRows }) {
    const around = async (_: unknown, next: () => Promise<unknown>) => (await next(), fail());
    assert.match(await handle(() => write("a"), { around }), /midway/);
    assert.equal(await handle(() => write("b")), "applied");
    assert.deepEqual(await takeRows(), ["b"]);
  },

  async "outside a handler, it is the plain client"({ write, transaction, takeRows }) {
    await write("a");
    await transaction(async (inside) => inside("b"), true);
    await assert.rejects(
      transaction(async (inside) => (await inside("c"), await write("d"), fail())),
      /midway/,
    );
    assert.deepEqual(await takeRows(), [..."abd"]);
  },

  async "transactions become savepoints"({ handle, write, transaction, takeRows }) {
    const work = async () => {
      await transaction(async (inside) => {
        await inside("a");
        await assert.rejects(
          transaction(async () => (await write("x"), fail())),
          /midway/,
        );
        await transaction(async (deeper) => deeper("b"));
      });
      await assert.rejects(transaction(async (inside) => (await inside("y"), inside("a"))));
      await write("c");
    };
    assert.match(await handle(() => work().then(fail)), /midway/);
    assert.deepEqual(await takeRows(), []);
    assert.equal(await handle(work), "applied");
    assert.deepEqual(await takeRows(), [..."abc"]);
  },

  async "the array form becomes a savepoint"({ handle, transaction, writeAll: own, takeRows }) {
    const writeAll = own ?? ((ids) => transaction((inside) => Promise.all(ids.map(inside))));
    const work = async () => {
      assert.equal(((await writeAll(["a", "b"])) as unknown[]).length, 2);
      await assert.rejects(writeAll(["x", "a"]));
    };
    assert.match(await handle(() => work().then(fail)), /midway/);
    assert.equal(await handle(work), "applied");
    assert.deepEqual(await takeRows(), [..."ab"]);
  },

  async "transactions that begin side by side keep their own results"({ handle, transaction, takeRows }) {
    const one = (id: string) => transaction(async (inside) => (await inside(id), id === "b" && fail()));
    assert.equal(await handle(async () => void (await Promise.allSettled([..."abc"].map(one)))), "applied");
    assert.deepEqual(await takeRows(), [..."ac"]);
  },

  async "a rollback that undoes a neighbour's write fails the message"({
    handle,
    write,
    transaction,
    takeRows,
  }) {
    const outcome = await handle(async () => {
      const begun = gate();
      const payment = begun.opened.then(() => write("payment"));
      await transaction(async () => (begun.open(), await payment, fail())).catch(ignore);
    });
    assert.match(outcome, /undid a write/);
    assert.deepEqual(await takeRows(), []);
  },

  async "a transaction never gets less isolation than it asks for"({ handle, transaction, takeRows }) {
    const handler = () => transaction(async (inside) => inside("a"), true).then(ignore, ignore);
    assert.match(await handle(handler), /Give the route isolation: "serializable"/);
    assert.equal(await handle(handler, { isolation: "serializable" }), "applied");
    assert.deepEqual(await takeRows(), ["a"]);
  },

  async "models, statements and extensions from the import join"({ handle, early, takeRows }) {
    for (const write of early) {
      assert.match(await handle(async () => (await write("a"), fail())), /midway/);
      assert.equal(await handle(async () => void (await write("b"))), "applied");
      assert.deepEqual(await takeRows(), ["b"]);
    }
  },

  async "a consumer without orm fails, even if the error is caught"({
    handle,
    write,
    early,
    transaction,
    takeRows,
  }) {
    for (const one of [write, ...early, (id: string) => transaction(async (inside) => inside(id))])
      assert.match(await handle(() => one("a").then(ignore, ignore), { orm: undefined }), /has no orm/);
    assert.deepEqual(await takeRows(), []);
  },

  async "a client that a hot reload has made again is refused"({ handle, openApplication, takeRows }) {
    const { write } = await openApplication();
    assert.match(await handle(() => write("a").then(ignore, ignore)), /not its consumer's orm/);
    assert.deepEqual(await takeRows(), []);
  },

  async "late calls throw after a rollback or a timeout, and are plain after a commit"({
    handle,
    write,
    early,
    takeRows,
  }) {
    const over = gate();
    const late: Promise<unknown>[] = [];
    const leave = (id: string, one = write) => void late.push(over.opened.then(() => one(id)));
    assert.equal(await handle(() => leave("a")), "applied");
    assert.match(await handle(() => ([write, ...early].forEach((one) => leave("x", one)), fail())), /midway/);
    assert.match(await handle(() => (leave("y"), over.opened), { handlerTimeoutMs: 50 }), /handler-timeout/);
    over.open();
    await Promise.all([late[0], ...late.slice(1).map((one) => assert.rejects(one, sealed))]);
    assert.deepEqual(await takeRows(), ["a"]);
  },

  async "a call between the handler's end and a failed commit throws"({ handle, write, takeRows }) {
    let late: Promise<unknown> | undefined;
    const outcome = await handle(async (_, { tx }) => {
      await tx.query("create temp table twice (n int unique deferrable initially deferred)");
      await tx.query("insert into twice values (1), (1)");
      late = assert.rejects(
        new Promise(setImmediate).then(() => write("a")),
        sealed,
      );
    });
    await late;
    assert.notEqual(outcome, "applied");
    assert.deepEqual(await takeRows(), []);
  },

  async "writes and transactions that are not awaited fail the message"({
    handle,
    write,
    transaction,
    takeRows,
  }) {
    const twoWrites = async () => (await write("a"), await write("b"));
    assert.match(await handle(() => void twoWrites().catch(ignore)), /floating-query/);
    const [begun, over] = [gate(), gate()];
    const open = () => transaction(async (inside) => (await inside("c"), begun.open(), over.opened));
    assert.match(
      await handle(() => (void open().catch(ignore), begun.opened)),
      /inside a nested transaction/,
    );
    over.open();
    assert.deepEqual(await takeRows(), []);
  },

  async "detached work outlives a rollback"({ handle, write, takeRows }, { detached }) {
    const over = gate();
    let timer: Promise<unknown> | undefined;
    const outcome = await handle(async () => {
      timer = detached(() => over.opened.then(() => write("later")));
      await detached(() => write("now"));
      fail();
    });
    over.open();
    await timer;
    assert.match(outcome, /midway/);
    assert.deepEqual(await takeRows(), ["later", "now"]);
  },

  async "a page's queries stay outside, also in the same tick"({ handle, write, has, takeRows }) {
    const written = gate();
    const page = written.opened.then(() => Promise.all([has("a"), write("page")]));
    const outcome = await handle(async () => {
      await write("a");
      written.open();
      assert.ok(await has("a"));
      await page;
      fail();
    });
    assert.match(outcome, /midway/);
    assert.equal((await page)[0], false);
    assert.deepEqual(await takeRows(), ["page"]);
  },

  async "afterCommit runs after the commit, and never for undone work"(
    { handle, write, has, transaction, takeRows },
    { afterCommit },
  ) {
    const service = async (id: string) => {
      await write(id);
      await afterCommit(async () => write(`${id} ${await has(id)}`));
    };
    await service("page");
    assert.match(await handle(() => service("x").then(fail)), /midway/);
    const outcome = await handle(async () => {
      await transaction(() => service("y").then(fail)).catch(ignore);
      await transaction(() => service("a"));
      assert.equal(await has("a true"), false);
    });
    assert.equal(outcome, "applied");
    assert.deepEqual(await takeRows(), ["a", "a true", "page", "page true"]);
  },
};

const variants = [
  ["own", "one copy"],
  ["shared", "one copy"],
  ["own", "two copies"],
] as const;

const whySkipped = (client: string, title: string) =>
  client === "Prisma 6" &&
  title.includes("a failed commit") &&
  "Prisma 6.19 never releases a connection whose COMMIT has failed, so $disconnect() would hang.";

for (const name of Object.keys(clients))
  for (const [transactions, copies] of variants)
    test(`a joined ${name}, with ${transactions} transactions and ${copies} of the package`, async (t) => {
      const calls = copies === "one copy" ? firstCopy : await loadCopy();
      // A hot reload joins the client that it has kept once more.
      const scene = await openScene(t, name, (client) => firstCopy.joined(calls.joined(client)), {
        transactions,
      });
      for (const [title, run] of Object.entries(cases))
        await t.test(title, { skip: whySkipped(name, title) }, () =>
          run(scene, calls).finally(scene.takeRows),
        );
      assert.deepEqual(
        scene.logged.filter((line) => /outside (its|the message's) transaction/.test(line)),
        [],
      );
    });

test("joined names the way that each other ORM has", async (t) => {
  const ways = {
    TypeORM: /typeormRepositories/,
    Sequelize: /useCLS/,
    MikroORM: /orm\.em/,
    "Prisma 8": /the db/,
  };
  for (const name of subjectNames.filter((one) => one in ways)) {
    const { orm } = await testOrm(t, name);
    assert.throws(() => firstCopy.joined(orm), { code: "invalid-option", message: ways[name as "TypeORM"] });
  }
});
