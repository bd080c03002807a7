import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { importModule } from "../../src/cli/loader/import-module.ts";
import type { Consumer } from "../../src/index.ts";
import { testOutbox } from "../support/outbox.ts";
import { signedRequests } from "../../src/testing/signed-request.ts";
import { runHere } from "../cli/in-process.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { exampleDatabase, examplesOf } from "../support/run-example.ts";

const root = resolve(import.meta.dirname, "../..");
const commands = ["README.md", "docs/operating.md", "docs/deploying.md"]
  .flatMap((page) => [...readFileSync(join(root, page), "utf8").matchAll(/^```sh\n(.*?)^```/gms)])
  .flatMap(([, block = ""]) => block.replaceAll(/\\\n +/g, "").split("\n"))
  .map((line) => line.replace(/^(npx --no-install )?inbox /, ""));

const moduleWith = (schema: string, types: readonly string[]): string => `
  import pg from ${JSON.stringify(import.meta.resolve("pg"))};
  import { byType, defineConsumer, sent, sql } from "transactional-inbox";
  import { stripe } from "transactional-inbox/senders";
  const book = ({ data }) => sql\`update account set balance = balance + \${data.data.object.amount}\`;
  const handlers = Object.fromEntries(${JSON.stringify(types)}.map((type) => [type, book]));
  const webhook = stripe({ secret: "s", storeAfterMs: 600_000 });
  export default defineConsumer({
    name: "billing",
    schema: "${schema}",
    pool: (url) => new pg.Pool({ connectionString: url }),
    routes: { stripe: { webhook, history: "30d", handler: byType(handlers, { others: "ignore" }) } },
    destinations: { email: { deliver: () => sent() } },
  });`;

test("the commands of the core pages pause, cancel, find, correct, apply and erase", async (t) => {
  const { url, schema, pool } = await exampleDatabase(t);
  const directory = mkdtempSync(join(tmpdir(), "inbox-docs-"));
  const back = process.cwd();
  process.chdir(directory);
  onTestEnd(t, () => (process.chdir(back), rmSync(directory, { recursive: true, force: true })));
  writeFileSync("before.ts", moduleWith(schema, ["invoice.paid"]));
  writeFileSync("billing.ts", moduleWith(schema, ["invoice.paid", "charge.refunded"]));
  writeFileSync("fix.ts", examplesOf("docs/operating.md").at(-1)!);
  const databaseUrl = new URL(url);
  databaseUrl.searchParams.set("options", `-c search_path=${schema}`);

  const before = ((await importModule("before.ts")) as { default: Consumer }).default.with({
    url: databaseUrl.href,
  });
  onTestEnd(t, () => before.close());
  for (const [id, type, amount] of [
    ["evt_1", "invoice.paid", 99],
    ["evt_2", "charge.refunded", -30],
  ] as const) {
    const object = { id: `of_${id}`, customer: "a", email: "jane@example.com", amount };
    const request = signedRequests({ scheme: "stripe", secret: "s", json: { id, type, data: { object } } })();
    assert.equal((await before.route("stripe").fetch(request)).status, 204);
  }

  /** Runs each command that begins with a text, and returns what they print. */
  async function run(start: string): Promise<string> {
    const lines = commands.filter((line) => line.startsWith(start));
    assert.ok(lines.length > 0, start);
    let output = "";
    for (const line of lines) {
      const now = line.replace("--since 2030", "--since 2020").replace("--until 2030", "--until 2100");
      const args = [...now.matchAll(/"([^"]*)"|(\S+)/g)].map(([, quoted, word]) => quoted ?? word!);
      const { code, stdout, stderr } = await runHere(args, { env: { DATABASE_URL: databaseUrl.href } });
      assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
      output += stdout + stderr;
    }
    return output;
  }
  const balance = async () =>
    (await pool.query<{ balance: number }>("select balance::int from account")).rows[0]!.balance;

  await run("pause");
  const outbox = testOutbox({ store: await before.store(), producer: "billing" });
  const client = await pool.connect();
  try {
    await client.query("begin");
    await outbox.send(client, { id: "wrong-email", destination: "email", json: "You owe NaN" });
    await outbox.send(client, { id: "right-email", destination: "email", json: "You owe 12" });
    await client.query("commit");
  } finally {
    client.release();
  }
  assert.match(await run("waiting"), /wrong-email/);
  assert.doesNotMatch(await run("cancel"), /right-email/);
  assert.doesNotMatch(await run("waiting"), /wrong-email/);
  await run("resume");
  assert.match(await run("history list --route"), /evt_1/);
  assert.match(await run("history list --text"), /evt_2/);
  assert.match(await run("explain"), /jane@example\.com/);
  await run("replay run");
  await run("replay run");
  assert.equal(await balance(), 100);
  await run("history apply");
  assert.equal(await balance(), 70);
  await run("erase");
  assert.doesNotMatch(await run("explain"), /jane@example\.com/);
});
