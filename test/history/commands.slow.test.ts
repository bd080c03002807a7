import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import test, { type TestContext } from "node:test";
import { runHere } from "../cli/in-process.ts";
import { runInbox } from "../cli/run-inbox.ts";
import { desk } from "../console/desk.ts";
import { onTestEnd } from "../support/cleanup.ts";
import * as documented from "../operate/replay/documented-modules.ts";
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
  const view =
    'export default ({ id }, { tx }) => tx.query("insert into booking (entry) values ($1)", [id]);';
  const inbox = project(t, url, {
    "accounting.ts": documented.accounting,
    "fix.ts": documented.fix,
    "view.ts": view,
  });
  const [correct = "", rebuild = ""] = commandsOf(page, "--history").map((line) =>
    line.replaceAll("2030", "2020"),
  );
  assert.match(await inbox(correct), /3 applied/);
  assert.match(await inbox(correct), /0 applied/);
  assert.match(await inbox(`${correct} --type payed`, 2), /no message of the type "payed"/);
  assert.deepEqual((await pool.query("select balance from account")).rows, [{ balance: 1 }]);
  for (const flag of ["--since", "--from"]) {
    assert.match(await inbox(`${rebuild} --dry-run ${flag} 2001-01-01`), /from 2001-01-01/);
    assert.match(
      await inbox(`${rebuild.replace("--history", "--stored accounting")} --dry-run ${flag} 2001-01-01`, 2),
      /--kafka or --history/,
    );
  }
  assert.match(await inbox(`${rebuild} --since 2001-01-01 --from 2002-01-01`, 2), /cannot be used with/);
  await inbox(rebuild);
  assert.deepEqual(await bookings(), ["1", "2", "3", "4", "5"]);
  assert.match(await inbox(`${rebuild} --stored accounting`, 2), /Say where the messages come from/);
  assert.match(
    await inbox("inbox replay run --dry-run --of a --rebuild-as b --history", 2),
    /Give its module with --module/,
  );
  assert.match(
    await inbox(`${rebuild.replace("--history", "--stored accounting")} --type x`, 2),
    /need --history/,
  );
});

const correctionFiles = {
  "shop.ts": `import pg from "pg";
    import { defineConsumer } from "transactional-inbox";
    const route = { history: "30d", handler() {} };
    const pool = (url) => new pg.Pool({ connectionString: url });
    export default defineConsumer({ name: "shop", pool, routes: { orders: route, refunds: { ...route } } });`,
  "fix.ts": 'export default ({ id }, { tx }) => tx.query("insert into booking (entry) values ($1)", [id]);',
};

/** The arguments that a shell makes of each replay command on a page, with the placeholders filled in. */
function printedCorrections(page: string, name: string): string[][] {
  const filled: Record<string, string> = { HANDLER: "fix.ts", MODULE: "shop.ts", NAME: name };
  const entities: Record<string, string> = { amp: "&", lt: "<", gt: ">", quot: '"' };
  return [...page.matchAll(/<pre class="cli">npx --no-install inbox (replay run [^<]*)</g)].map(
    ([, line]) => {
      const text = line!.replace(
        /&#?(\w+);/g,
        (_, one: string) => entities[one] ?? String.fromCharCode(Number(one)),
      );
      const words = execFileSync("bash", ["-c", `printf '%s\\0' ${text}`], { encoding: "utf8" });
      return words
        .split("\0")
        .slice(0, -1)
        .map((word) => filled[word] ?? word);
    },
  );
}

test("the commands on the history's page correct the applied messages of its filter, and do not miss the rest", async (t) => {
  const { open, pool, url, store, bookings } = await releases(t);
  const route = { history: "30d", ignore: ({ id }: { id: string }) => id === "5", handler() {} };
  const shop = open({ orders: route, refunds: { ...route } });
  const odd = `--it's "<b>" $(echo x) & \\`;
  for (const [at, type] of ["paid", "paid", odd, "two  spaces", "paid"].entries())
    await shop.route("orders").process(order(`${at + 1}`, { type }));
  await shop.route("refunds").process(order("6"));
  await pool.query(
    "update inbox.inbox_history set handled_at = '2020-03-01T00:00Z'::timestamptz + message_id::int * interval '1 hour'",
  );
  project(t, url, correctionFiles);
  const cases: [Record<string, string>, string[]][] = [
    [{ type: "paid" }, ["1", "2", "6"]],
    [{ route: "orders", since: "2020-03-01 02:00", until: "2020-03-01 04:00" }, ["2", "3"]],
    [{ route: "orders", type: odd }, ["3"]],
    [{ route: "orders", type: "two  spaces", outcome: "applied" }, ["4"]],
  ];
  for (const [at, [filter, ids]] of cases.entries()) {
    const { text } = await desk({ store }).get(`/history?${new URLSearchParams(filter).toString()}`);
    assert.equal(text.match(/class="is good">Applied/g)?.length, ids.length);
    assert.equal(text.includes("cannot take ignored messages"), filter["outcome"] === undefined);
    await shop.route("orders").process(order(`after-the-page-${at}`));
    for (const dryRun of printedCorrections(text, `fix-${at}`)) {
      const run = dryRun.flatMap((word) =>
        word === "--dry-run" ? ["--at-most", "9", "--why", "wrong"] : word,
      );
      for (const args of [dryRun, run]) {
        const { code, stdout, stderr } = await runHere(args, { env: { DATABASE_URL: url } });
        assert.equal(code, 0, stderr);
        assert.doesNotMatch(stdout + stderr, /not in the/i);
      }
    }
    assert.deepEqual((await bookings()).toSorted(), ids);
    await pool.query("delete from booking");
  }
});

test("the history's page prints no correction that would select other messages than its filter", async (t) => {
  const { open, store } = await releases(t);
  const route = { history: "30d", ignore: ({ id }: { id: string }) => id === "2", handler() {} };
  const before = open({ sales: route });
  for (const id of ["1", "2"]) await before.route("sales").process(order(id, { tenant: "north" }));
  await before.close();
  async function refuses(query: string, reason: RegExp): Promise<void> {
    const { text } = await desk({ store }).get(`/history?${query}`);
    assert.match(text, reason);
    assert.doesNotMatch(text, /replay run/);
  }
  await refuses("text=k", /cannot filter by text\./);
  await refuses("key=k&tenant=north", /cannot filter by key or tenant\./);
  await refuses("outcome=ignored", /inbox history apply/);
  const after = open({ orders: { ...route, formerNames: ["sales"] } });
  await after.route("orders").process(order("3"));
  await after.close();
  await refuses("route=sales", /now called orders/);
  assert.equal(printedCorrections((await desk({ store }).get("/history")).text, "fix").length, 1);
  const renamed = open({ orders: route }, { name: "store", formerConsumer: "shop" });
  await renamed.route("orders").process(order("4"));
  await renamed.close();
  await refuses("consumer=store", /its former name, shop/);
});

test("a correction by version takes only what that version has applied, and reports only real gaps", async (t) => {
  const { open, pool, url, bookings } = await releases(t);
  const releaseOf = (handlerVersion: string) =>
    open({ orders: { history: "30d", handlerVersion, handler() {} } });
  const [wrong, right] = [releaseOf("2"), releaseOf("3")];
  for (const [at, one] of [wrong, right, wrong, right].entries())
    await one.route("orders").process(order(`${at}`, { type: `type-${at}` }));
  const module = correctionFiles["shop.ts"].replace(", refunds: { ...route }", "");
  const inbox = project(t, url, { ...correctionFiles, "shop.ts": module });
  const correct =
    "inbox replay run fix.ts --module shop.ts --history --compensate fix --at-most 2 --why wrong";
  for (const filter of ["--type type-0", "--until 2020-01-01", "--from 2999-01-01"])
    assert.doesNotMatch(await inbox(`${correct} ${filter} --dry-run`), /not in the/i);
  await pool.query("delete from inbox.inbox_history where message_id = '1'");
  assert.doesNotMatch(await inbox(`${correct} --applied-by 2`), /not in the/i);
  assert.deepEqual(await bookings(), ["0", "2"]);
  assert.match(await inbox(`${correct} --applied-by 3`, 1), /lacks 1 message, such as "1"/);
  assert.match(await inbox(`${correct} --applied-by 3 --allow-doubts`), /Not in the source: 1 message /);
});

test("history apply applies what was ignored, as a decision", async (t) => {
  const { open, pool, url } = await releases(t);
  await pool.query("create table payment (event text)");
  const before = open({ stripe: { history: "30d", ignore: () => true, handler() {} } });
  for (const id of ["1", "2", "3"])
    await before.route("stripe").process(order(id, { type: "charge.dispute.created" }));
  await before.route("stripe").process(order("4", { type: "ping" }));
  const module = `
import pg from "pg";
import { byType, defineConsumer, sql } from "transactional-inbox";
import { stripe } from "transactional-inbox/senders";

export default defineConsumer({
  name: "shop",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    stripe: {
      webhook: stripe({ secret: process.env.STRIPE_SECRET! }),
      history: "30d",
      handler: byType({ "charge.dispute.created": ({ id }) => sql\`insert into payment (event) values (\${id})\` }, { others: "ignore" }),
    },
  },
});
`;
  const inbox = project(t, url, { "shop.ts": module });
  const command = "inbox history apply --module shop.ts --route stripe --type charge.dispute.created";
  const [dryRun, apply] = [
    `${command} --dry-run`,
    `${command} --at-most 3 --why "disputes have a handler now"`,
  ];
  assert.equal(
    await inbox(dryRun),
    "3 ignored messages would run.\nTo run, leave out --dry-run, and give --at-most 3 and --why.\n",
  );
  assert.match(await inbox(dryRun.replace("dispute", "dispuet"), 2), /no message of the type.*"ping"/);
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
