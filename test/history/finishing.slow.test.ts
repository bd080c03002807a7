import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { doctor, postgres, type MessageHandler } from "../../src/index.ts";
import { replay, type ReplayCounts } from "../../src/replay.ts";
import { stripe } from "../../src/senders.ts";
import { finished, runInbox, spawnInbox } from "../cli/run-inbox.ts";
import { books, quietly, secret } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { stripeSignature } from "../webhooks/support.ts";
import { correction, decider, order, rebuild, releases } from "./using.ts";

const counted = ({ skipped: _, ...counts }: ReplayCounts) =>
  Object.fromEntries(Object.entries(counts).filter(([, count]) => count !== 0));

for (const policy of [correction, rebuild])
  test(`a webhook that fails in a replay goes to quarantine, keeps its key's order, and counts once: ${policy.kind}`, async (t) => {
    const { open, admin, retryAll, bookings, store } = await releases(t);
    const routes = {
      orders: {
        history: "7d",
        webhook: stripe({ secret, keepUrl: { path: true, query: [] } }),
        handler() {},
      },
    };
    const consumer = open(routes, { retry: { delayMs: 1 } });
    const service = await consumer.start(quietly);
    const now = Math.floor(Date.now() / 1000);
    for (const [id, key] of [
      ["e1", "a"],
      ["e2", "a"],
      ["e3", "b"],
      ["e4", "c"],
    ]) {
      const body = JSON.stringify({
        id,
        object: "event",
        created: now,
        type: "paid",
        data: { object: { id: key } },
      });
      const headers = {
        "content-type": "application/json",
        "stripe-signature": stripeSignature(secret, now, body),
      };
      const answer = await service.fetch(
        new Request("http://localhost/webhooks/orders", { method: "POST", body, headers }),
      );
      assert.ok(answer.ok);
    }
    const failures: Record<string, number> = { e1: Infinity, e3: 2 };
    const handler: MessageHandler = (message, context) => {
      assert.equal(new URL((context as { request?: Request }).request!.url).pathname, "/webhooks/orders");
      if (failures[message.id]!-- > 0) throw new Error("The account is closed.");
      return books("fix")(message, context);
    };
    const options = {
      consumer,
      route: "orders",
      policy,
      source: { history: true },
      handler,
      ...decider,
    } as const;
    const run = async () => counted((await replay(options).finished).counts);
    assert.deepEqual(await run(), { deliveries: 4, applied: 2, stored: 1, rejected: 1 });
    const entries = await admin.listQuarantine({ status: "open" });
    assert.deepEqual(
      entries.map(({ messageId, attempts }) => [messageId, attempts]),
      [["e1", 5]],
    );

    await retryAll();
    const found = (await doctor(store, { stuckAfterMs: 0 })).find(({ code }) =>
      /^(replay|consumer)-/.test(code),
    );
    assert.match(found!.fix, /run th(e|at) replay again/i);
    failures.e1 = 0;
    assert.deepEqual(await run(), { deliveries: 4, applied: 2, duplicates: 2 });
    assert.deepEqual((await bookings()).slice(2), ["fix: e1", "fix: e2"]);
  });

/** A project with 40 messages for each tenant in its history, and a correction that books each message. */
async function project(t: TestContext, tenants: readonly string[] = []) {
  const { open, url, pool, bookings } = await releases(t, tenants);
  const cwd = mkdtempSync(join(tmpdir(), "inbox-finishing-"));
  onTestEnd(t, () => rmSync(cwd, { recursive: true, force: true }));
  const many = { schema: ({ tenant }: { tenant: string }) => `tenant_${tenant}`, schemas: "tenant_*" };
  writeFileSync(
    join(cwd, "shop.ts"),
    `import pg from ${JSON.stringify(import.meta.resolve("pg"))};
     import { defineConsumer, formats } from "transactional-inbox";
     export default defineConsumer({ name: "shop", pool: (url) => new pg.Pool({ connectionString: url }),
       ${tenants.length > 0 ? 'schema: ({ tenant }) => "tenant_" + tenant, schemas: "tenant_*",' : ""}
       routes: { orders: { history: "7d", format: formats.json({ idPath: "/id", producer: "shop" }), handler() {} } } });`,
  );
  writeFileSync(
    join(cwd, "fix.ts"),
    'export default async ({ id }, { tx }) => void (await tx.query("insert into public.booking (entry) values ($1)", [id]));',
  );
  const route = open({ orders: { history: "7d", handler() {} } }, tenants.length > 0 ? many : {}).route(
    "orders",
  );
  const send = async (prefix: string): Promise<void> => {
    const ids = Array.from({ length: 40 }, (_, n) => `${prefix}${n}`);
    writeFileSync(join(cwd, `${prefix}.ndjson`), ids.map((id) => `{"id":"${id}"}\n`).join(""));
    for (const tenant of tenants.length > 0 ? tenants : [undefined])
      await route.processBatch(ids.map((id) => order(id, { tenant, payload: `{"id":"${id}"}` })));
  };
  await send("old");
  const where = { cwd, env: { DATABASE_URL: url } };
  const schema = tenants.length > 0 ? `tenant_${tenants[0]}` : "inbox";
  const findings = async () =>
    (await doctor(postgres(pool, { schema }))).filter(({ code }) => /^(replay|source|consumer)-/.test(code));

  /** Starts a replay, ends it halfway, and lets ten minutes pass. */
  async function interrupt(line: string, signal: NodeJS.Signals): Promise<void> {
    const words = `replay run fix.ts --module shop.ts ${line} --at-most 40 --rate 10 --by ann --why`.split(
      " ",
    );
    const child = spawnInbox([...words, "it's rounded"], where);
    onTestEnd(t, () => void child.kill("SIGKILL"));
    const ended = finished(child);
    await until(
      async () =>
        (await pool.query(`select from ${schema}.source where consumer <> 'shop' and source <> ''`)).rowCount,
    );
    assert.deepEqual(await findings(), [], "a running replay is no finding");
    child.kill(signal);
    await ended;
    await pool.query(`update ${schema}.replay set seen_at = seen_at - interval '10 minutes';
                      update ${schema}.worker set lease_until = lease_until - interval '10 minutes';
                      update ${schema}.slot set leased_until = leased_until - interval '10 minutes'`);
  }

  /** Runs a printed command, with its words as a shell reads them. */
  async function follow(command: string, expected = 0): Promise<void> {
    const line = command.replace("npx --no-install inbox", String.raw`printf '%s\0'`);
    const words = execFileSync("bash", ["-c", line], { encoding: "utf8" }).split("\0").slice(0, -1);
    const { code, stderr } = await runInbox(words, where);
    assert.equal(code, expected, `${command}\n${stderr}`);
  }
  return { send, interrupt, findings, follow, bookings };
}

for (const [line, signal, tenants] of [
  ["--compensate fix --history", "SIGKILL", []],
  ["--compensate fix --history --until 2999-01-01", "SIGKILL", []],
  ["--compensate fix --history", "SIGKILL", ["a", "b"]],
  ["--rebuild-as view --source old.ndjson", "SIGTERM", []],
] as const)
  test(`the doctor's command finishes a replay after ${signal}, and takes no later message: ${line} ${tenants.join()}`, async (t) => {
    const { send, interrupt, findings, follow, bookings } = await project(t, tenants);
    await interrupt(line, signal);
    await send("new");
    const [finding, ...others] = await findings();
    assert.deepEqual([finding?.code, others], ["replay-unfinished", []]);
    assert.match(
      finding!.problem,
      signal === "SIGKILL" ? /correction "shop#fix" \(was killed/ : /rebuild "view" \(was stopped/,
    );
    assert.doesNotMatch(finding!.commands.join(), /retire|--by/);
    // The file lacks the later messages, and the rebuild reports that.
    await follow(finding!.commands[0]!, line.includes("--source") ? 3 : 0);
    const booked = await bookings();
    assert.equal(booked.length, 40 * Math.max(1, tenants.length));
    assert.ok(booked.every((id) => id.startsWith("old")));
    assert.deepEqual(await findings(), []);
  });

test("the doctor's command also finishes a replay at another rate, but not with an earlier end", async (t) => {
  const { interrupt, findings, follow } = await project(t);
  await interrupt("--compensate fix --history", "SIGKILL");
  const command = (await findings())[0]!.commands[0]!.replace("--rate 10", "--rate 1000");
  await follow(command.replace(/--until \S+/, "--until 2020-01-01"));
  assert.equal((await findings())[0]?.code, "replay-unfinished");
  await follow(command);
  assert.deepEqual(await findings(), []);
});

test("a replay that someone gives up is no finding", async (t) => {
  const { interrupt, findings, follow } = await project(t);
  await interrupt("--compensate fix --history", "SIGKILL");
  await follow(
    "npx --no-install inbox retention retire 'history:shop for orders' --consumer 'shop#fix' --why wrong",
  );
  const [left, ...others] = await findings();
  assert.deepEqual([left?.code, others], ["source-stalled", []]);
  await follow(left!.commands[0]!);
  assert.deepEqual(await findings(), []);
});
