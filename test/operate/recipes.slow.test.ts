import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test, type TestContext } from "node:test";
import { importModule } from "../../src/cli/loader/import-module.ts";
import { createAdmin, postgres, type MessageHandler, type Run } from "../../src/index.ts";
import { openQueue, queueKinds } from "../brokers/queues.ts";
import { runHere } from "../cli/in-process.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { exampleDatabase } from "../support/run-example.ts";
import { until } from "../support/wait.ts";
import * as kafka from "../system/conformance/subjects/kafka-kafkajs.ts";
import { consumerModule } from "../cli/consumer-module.ts";
import { TestRoute } from "../support/route.ts";

const root = resolve(import.meta.dirname, "../..");
const brokers = [kafka, ...queueKinds.filter(({ subject }) => !/quorum|FIFO/.test(subject.name))];

/** The first command of a page that contains a text. */
function commandOf(page: string, text: string): string {
  const blocks = readFileSync(join(root, "docs", page), "utf8").matchAll(/^```sh\n([\s\S]*?)^```/gm);
  const lines = [...blocks].flatMap(([, block = ""]) => block.replaceAll(/ \\\n */g, " ").split("\n"));
  return lines.find((line) => line.includes(text)) ?? assert.fail(`${page} has no command with "${text}"`);
}

/** A database with the account `a`, and a directory with the modules that the pages name. */
async function service(t: TestContext) {
  const { pool, url, schema } = await exampleDatabase(t);
  const directory = mkdtempSync(join(tmpdir(), "inbox-recipes-"));
  const back = process.cwd();
  process.chdir(directory);
  onTestEnd(t, () => (process.chdir(back), rmSync(directory, { recursive: true, force: true })));
  const path = JSON.stringify(join(root, "test/cli/handlers/pay-account.ts"));
  const handler = `export { default } from ${path};`;
  for (const name of ["handler.ts", "view.ts"]) writeFileSync(name, handler);
  const loaded = (await importModule("handler.ts")) as { default: MessageHandler };
  const format = 'formats.json({ producer: "shop", idPath: "/id", keyPath: "/key" })';
  const module = consumerModule(directory, "pay-account", { schema, format });
  const databaseUrl = new URL(url);
  databaseUrl.searchParams.set("options", `-c search_path=${schema}`);
  const store = postgres(pool, { schema });
  return {
    module,
    pool,
    admin: createAdmin({ store }),
    handler: loaded.default,
    inboxOf: (consumer: string) =>
      new TestRoute({
        store,
        consumer,
        route: "payments",
        retry: { maxAttempts: 1 },
        logger: keepLog().logger,
      }),
    stopAtEnd: (run: Run): Run => (onTestEnd(t, async () => void (await run.stop())), run),
    balance: async () =>
      (await pool.query<{ sum: number }>("select sum(balance)::int from account")).rows[0]!.sum,
    /** Runs a command of a page, with some words replaced. Resolves with all that it prints. */
    async recipe(
      [page, text]: readonly [string, string],
      words: Readonly<Record<string, string>> = {},
      exitCode = 0,
    ) {
      const line = commandOf(page, text);
      // The messages come from a broker of the test, which no module declares.
      const command = "consumer.ts" in words ? line : line.replace(" --module consumer.ts", "");
      const [, ...args] = [...command.matchAll(/"([^"]*)"|(\S+)/g)]
        .map(([, quoted, word]) => quoted ?? words[word!] ?? word!)
        .filter((word) => word !== "");
      const env = { DATABASE_URL: databaseUrl.href };
      const { code, stdout, stderr } = await runHere([...args, "--schema", schema], { env });
      assert.equal(code, exitCode, `${line}\n${stdout}${stderr}`);
      return stdout + stderr;
    },
  };
}

const paying = (id: string, account: string, amount: number | string) => ({ id, account, amount });

for (const kind of brokers) {
  const { name } = kind.subject;

  test(`${name}: the recipes for quarantine, pauses, reconciling, erasing and retiring work on its messages`, async (t) => {
    const queue = await openQueue(t, kind);
    if (queue === undefined) return;
    const at = await service(t);
    const { admin, recipe, balance, module } = at;
    await queue.send([
      paying("p-1", "a", 1),
      paying("p-2", "17", 10),
      paying("p-3", "test", 9),
      paying("p-4", "a", "x100"),
    ]);
    const source = await queue.source();
    const run = at.stopAtEnd(at.inboxOf("accounting").run(source, at.handler));
    await until(() => run.stats().settled === 4);
    await until(async () => (await admin.countQuarantine()) === 3);
    const entry = async (messageId: string) => (await admin.listQuarantine({ messageId }))[0]!.id;
    const [missing, testOrder, broken] = [await entry("p-2"), await entry("p-3"), await entry("p-4")];

    assert.match(await recipe(["quarantine.md", "list --groups"]), /no account/);
    assert.match(await recipe(["quarantine.md", "show 1"], { 1: missing }), /message id +p-2/);
    assert.match(
      await recipe(["quarantine.md", "try 4"], { 4: broken, "consumer.ts": module }, 3),
      /invalid input syntax/,
    );
    await at.pool.query("insert into account (id) values ('17')");
    await recipe(["quarantine.md", "retry 1 "], { 1: missing });
    writeFileSync("fixed.json", JSON.stringify({ ...paying("p-4", "a", 100), key: "p-4" }));
    await recipe(["quarantine.md", "fixed.json --module"], {
      4: broken,
      "consumer.ts": module,
    });
    await recipe(["quarantine.md", "discard 3"], { 3: testOrder });
    await until(async () => (await balance()) === 111);
    assert.match(await recipe(["quarantine.md", "explain p-2"]), /applied/);
    assert.match(
      await recipe(["operations/repairs.md", "--bodies"], {
        ">": "--consumer",
        "entries.ndjson": "accounting",
        "consumer.ts": module,
      }),
      /"p-3"/,
    );

    const wholeConsumer = { "--route": "", stripe: "accounting", "--module": "", "billing.ts": "" };
    await recipe(["operating.md", "pause --route stripe"], wholeConsumer);
    await until(
      () => run.health(),
      ({ paused }) => paused,
    );
    await queue.send([paying("p-5", "a", 1_000)]);
    assert.match(await recipe(["quarantine.md", "inbox status"], {}, 3), /accounting +paused/);
    assert.equal(await balance(), 111);
    await recipe(["operating.md", "resume --route stripe"], wholeConsumer);
    await until(async () => (await balance()) === 1_111);

    writeFileSync("sent.txt", "p-1\np-2\np-4\np-5\np-6\n");
    assert.match(
      await recipe(
        ["operations/reconcile.md", "--file sent.txt"],
        { payments: "shop", "--module": "--consumer", "consumer.ts": "accounting" },
        3,
      ),
      /missing.*p-6/,
    );
    await recipe(["operations/erasing.md", "ticket 812"], { "order-17": "p-3" });
    assert.match(
      await recipe(["operations/erasing.md", "shop --dry-run"], { "order-17": "p-3" }),
      /Nothing of p-3 is kept but its id/,
    );
    await run.stop();
    await recipe(["operations/retention.md", "retention retire"], { "kafka:payments-v1": source.name });
  });
}

test("an archive is replayed as the changelog says", async (t) => {
  const { inboxOf, recipe, balance, module } = await service(t);
  const payments = [1, 2, 3, 4, 5].map((n) => paying(`p-${n}`, "a", n));
  await inboxOf("archive").accept(
    payments.map((one) => ({ producer: "shop", id: one.id, payload: JSON.stringify(one) })),
  );
  assert.match(
    await recipe(["../CHANGELOG.md", "--stored archive"], { "accounting.ts": module }),
    /5 applied/,
  );
  assert.equal(await balance(), 15);
});
