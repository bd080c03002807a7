import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import test, { type TestContext } from "node:test";
import { runHere } from "../cli/in-process.ts";
import { runInbox } from "../cli/run-inbox.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { examplesOf } from "../support/run-example.ts";
import { order, releases } from "./using.ts";

const root = resolve(import.meta.dirname, "../..");

/** The commands of a page that contain a text. */
const commandsOf = (page: string, text: string): string[] =>
  readFileSync(join(root, page), "utf8")
    .split("\n")
    .filter((line) => line.startsWith("inbox ") && line.includes(text));

/** Writes modules into a directory, and returns a way to run command lines there. */
function project(t: TestContext, url: string, files: Readonly<Record<string, string>>) {
  const [directory, back] = [mkdtempSync(join(tmpdir(), "inbox-history-")), process.cwd()];
  process.chdir(directory);
  onTestEnd(t, () => (process.chdir(back), rmSync(directory, { recursive: true, force: true })));
  for (const [name, text] of Object.entries(files))
    writeFileSync(
      name,
      text.replace(/"(pg|zod)"/g, (_, one: string) => JSON.stringify(import.meta.resolve(one))),
    );
  return async (line: string, exitCode = 0): Promise<string> => {
    const [, ...args] = [...line.matchAll(/"([^"]*)"|(\S+)/g)].map(([, quoted, word]) => quoted ?? word!);
    const { code, stdout, stderr } = await runHere(args, { env: { DATABASE_URL: url } });
    assert.equal(code, exitCode, `${line}\n${stdout}${stderr}`);
    return stdout + stderr;
  };
}

test("the commands of docs/operations/replay.md correct two hours and fill a view from the history", async (t) => {
  const page = "docs/operations/replay.md";
  const { open, pool, url, bookings } = await releases(t);
  await pool.query("create table account as select 'a' as id, 0 as balance");
  const accounting = open({ payments: { history: "30d", handler() {} } }, { name: "accounting" });
  for (const amount of [1, 2, 3, 4, 5])
    await accounting
      .route("payments")
      .process(order(`${amount}`, { payload: JSON.stringify({ account: "a", amount }) }));
  await pool.query(
    "update inbox.inbox_history set handled_at = '2020-03-01T09:00Z'::timestamptz + message_id::int * interval '40 min'",
  );
  const [module = "", fix = ""] = examplesOf(page);
  const view =
    'export default ({ id }, { tx }) => tx.query("insert into booking (entry) values ($1)", [id]);';
  const inbox = project(t, url, { "accounting.ts": module, "fix.ts": fix, "view.ts": view });
  const [correct = "", rebuild = ""] = commandsOf(page, "--history").map((line) =>
    line.replaceAll("2030", "2020"),
  );
  assert.match(await inbox(correct), /3 applied/);
  assert.match(await inbox(correct), /0 applied/);
  assert.match(await inbox(`${correct} --type payed`), /no message of the type "payed"/);
  assert.deepEqual((await pool.query("select balance from account")).rows, [{ balance: 1 }]);
  await inbox(rebuild);
  assert.deepEqual(await bookings(), ["1", "2", "3", "4", "5"]);
  assert.match(await inbox(`${rebuild} --stored archive`, 2), /Say where the messages come from/);
  assert.match(await inbox("inbox replay run --dry-run --of a --rebuild-as b --history", 2), /Add --module/);
  assert.match(
    await inbox("inbox replay run --dry-run --of a --rebuild-as b --stored c --type x", 2),
    /need --history/,
  );
});

test("the commands of docs/operations/history.md apply what was ignored, as a decision", async (t) => {
  const page = "docs/operations/history.md";
  const { open, pool, url } = await releases(t);
  await pool.query("create table payment (event text)");
  const before = open({ stripe: { history: "30d", ignore: () => true, handler() {} } });
  for (const id of ["1", "2", "3"])
    await before.route("stripe").process(order(id, { type: "charge.dispute.created" }));
  await before.route("stripe").process(order("4", { type: "ping" }));
  const module = examplesOf(page)[0]!.replace("charge.succeeded", "charge.dispute.created");
  const inbox = project(t, url, { "shop.ts": module });
  const [dryRun = "", apply = ""] = commandsOf(page, "history apply");
  assert.equal(await inbox(dryRun), "3 ignored messages would run.\n");
  assert.match(await inbox(dryRun.replace("dispute", "dispuet")), /no message of the type.*"ping"/);
  assert.match(await inbox(apply.replace("--at-most 3", "--at-most 2"), 2), /more than --at-most 2/);
  await inbox('inbox pause shop --route stripe --why "wait"');
  assert.match(await inbox(apply, 3), /0 applied\.\n.*is paused/);
  await inbox('inbox resume shop --route stripe --why "go on"');
  assert.match(await inbox(apply), /3 applied\./);
  assert.match(await inbox("inbox history apply --module shop.ts"), /^0 .*1 still ignored by the handler/);
  assert.match(await inbox("inbox decisions"), /apply .* 3 .*disputes have a handler now/);
  assert.match(await inbox("inbox history apply", 2), /--module/);
  assert.equal((await pool.query("select from payment")).rowCount, 3);
});

test("history apply that is killed inside a handler is completed by the next run", async (t) => {
  const { open, url, bookings } = await releases(t);
  const before = open({ orders: { history: "30d", ignore: () => true, handler() {} } });
  for (const id of ["1", "2", "3"]) await before.route("orders").process(order(id));
  const module = `import pg from "pg";
    import { defineConsumer } from "transactional-inbox";
    async function handler({ id }, { tx }) {
      await tx.query("insert into booking (entry) values ($1)", [id]);
      if (id === process.env.DIE_AT) process.kill(process.pid, "SIGKILL");
    }
    const pool = (url) => new pg.Pool({ connectionString: url });
    export default defineConsumer({ name: "shop", pool, routes: { orders: { history: "30d", handler } } });`;
  const inbox = project(t, url, { "shop.ts": module });
  const line = "history apply --module shop.ts --at-most 3 --why asked";
  const killed = await runInbox(line.split(" "), { env: { DATABASE_URL: url, DIE_AT: "2" } });
  assert.deepEqual([killed.code, await bookings()], [null, ["1"]], killed.stderr);
  assert.match(await inbox(`inbox ${line}`), /Decision 2: 2 applied/);
  assert.deepEqual(await bookings(), ["1", "2", "3"]);
});
