import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import type pg from "pg";
import { PermanentError, type Finding } from "../../src/index.ts";
import { Alarm } from "../../src/doctor/alarm.ts";
import { findingOf } from "../../src/doctor/doctor.ts";
import { createLog } from "../../src/observe/log.ts";
import { refused } from "../../src/relay.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { payments, runCase } from "../cli/run-case.ts";
import { runInbox } from "../cli/run-inbox.ts";
import { listSource, until } from "../inbox/waiting/support.ts";
import { consumer, put, putMany, testStore } from "../operate/quarantine/support.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { letTimePass } from "./time-passes.ts";
import { keepLog } from "../support/log.ts";
import { TestRoute } from "../support/route.ts";

/** Makes a time that is remembered of each problem a time long ago. */
const longAgo = (pool: pg.Pool, name: "since" | "seenAt"): Promise<unknown> =>
  pool.query("update housekeeping set problems = regexp_replace(problems::text, $1, '\\1-', 'g')::jsonb", [
    `("${name}": )-?`,
  ]);

/** Keeps what is told. The server of the tests is not safe in a crash, which is always found. */
function keepTold(): { readonly told: Finding[]; readonly onProblem: (finding: Finding) => void } {
  const told: Finding[] = [];
  return { told, onProblem: (finding) => void (finding.code === "commits-lost" || told.push(finding)) };
}

const pace = { everyMs: 1_000, patienceMs: 0 };

test("ten processes tell of 4,000 failed messages once, and of the next kind of failure once more", async (t) => {
  const { store, pool, admin } = await testStore(t);
  const { told, onProblem } = keepTold();
  const log = createLog(keepLog().logger);
  const processes = Array.from({ length: 10 }, () => new Alarm({ store, onProblem, log }, pace));
  const lookAll = async (): Promise<string[]> => {
    await Promise.all(processes.map((one) => one.look(0)));
    return told.splice(0).map(({ code, problem }) => `${code}: ${problem}`);
  };
  assert.deepEqual(await lookAll(), []);
  await putMany(pool, 4_000, 7);
  assert.deepEqual((await lookAll()).sort(), [
    'quarantine-open: There are new messages of "accounting" in quarantine: attempts-exhausted (4000 so far).',
  ]);
  await put(store, "1", { error: "secret-payload" });
  await put(store, "2", { error: "secret-payload" });
  const next = await lookAll();
  assert.deepEqual(next, [
    'quarantine-open: There are new messages of "accounting" in quarantine: handler-rejected (2 so far).',
  ]);
  assert.deepEqual(await lookAll(), []);

  // Another process began to look before this failure, and takes a moment.
  await put(store, "3", { code: "late" });
  await pool.query("update housekeeping set leased_until = now() + interval '300 ms' where task = 'alerts'");
  await processes[0]!.stop();
  assert.equal(told.splice(0).length, 1);

  // What was decided and is long gone is new when it comes back.
  await admin.decideMany("discard", { consumer }, { by: "ann", why: "a test", expected: 4_003 });
  await longAgo(pool, "seenAt");
  await put(store, "4", { error: "secret-payload" });
  assert.equal((await lookAll()).length, 1);
});

test("an alert is sent while handlers hold the whole pool", async (t) => {
  const { store, pool } = await testStore(t);
  const { told, onProblem } = keepTold();
  await put(store, "1");
  const held = await Promise.all(Array.from({ length: pool.options.max }, () => pool.connect()));
  await new Alarm({ store, onProblem, log: createLog(keepLog().logger) }, pace).look(0);
  for (const client of held) client.release();
  assert.deepEqual(
    told.map(({ code }) => code),
    ["quarantine-open"],
  );
});

test("many new problems are ten calls, and one that fails is made again", async (t) => {
  const { store } = await testStore(t);
  const { logger, logged } = keepLog();
  const told: string[] = [];
  let broken = true;
  const onProblem = async ({ problem }: Finding): Promise<void> => {
    if (broken) throw new Error("no network");
    told.push(problem);
  };
  const alarm = new Alarm({ store, onProblem, log: createLog(logger) }, pace);
  const codes = ["late", "crashed", "invalid-payload", "invalid-version", "attempts-exhausted"];
  const failures = codes.flatMap((code) => ["anna", "boris", "clara"].map((name) => ({ code, name })));
  await Promise.all(
    failures.map(({ code, name }) => put(store, `${code}-${name}`, { code, error: `no ${name}` })),
  );
  await alarm.look(0);
  assert.equal(logged[0], "warn: An alert was not delivered, and will be tried again: no network");
  broken = false;
  await alarm.look(0);
  assert.equal(told.length, 10);
  assert.match(told[9]!, / And there are [56] more new problems\.$/);
  await alarm.look(0);
  assert.equal(told.length, 10);
});

test("errors that quote a name are told once, and hide no other error", async (t) => {
  const { store } = await testStore(t);
  const { told, onProblem } = keepTold();
  const alarm = new Alarm({ store, onProblem, log: createLog(keepLog().logger) }, pace);
  const names = "anna boris clara dora emil frida gregor hanna igor jana karl lena".split(" ");
  const fail = (some: readonly string[]): Promise<unknown> =>
    Promise.all(some.map((name) => put(store, name, { error: `no account for ${name}` })));
  await fail(names.slice(0, 10));
  await alarm.look(0);
  assert.equal(told.length, 1);
  await fail(names.slice(10));
  await put(store, "1", { code: "late" });
  await alarm.look(0);
  assert.deepEqual(
    told.map(({ problem }) => problem),
    [
      'There are new messages of "accounting" in quarantine: handler-rejected (10 so far).',
      'There are new messages of "accounting" in quarantine: late (1 so far).',
    ],
  );
});

test("short outages are not told: a stopped consumer has to be away for a while", async (t) => {
  const { store, pool } = await testStore(t);
  const inbox = new TestRoute({ store, consumer });
  const { told, onProblem } = keepTold();
  const alarm = new Alarm({ store, onProblem, log: createLog(keepLog().logger) });
  await inbox.accept({ producer: "shop", id: "1", payload: "{}" });
  await letTimePass(pool);
  await alarm.look(0);
  await inbox.work(() => undefined, { untilDrained: true }).finished;
  await alarm.look(0);
  await longAgo(pool, "since");
  await inbox.accept({ producer: "shop", id: "2", payload: "{}" });
  await letTimePass(pool);
  await alarm.look(0);
  assert.equal(told.length, 0);
  await longAgo(pool, "since");
  await longAgo(pool, "seenAt");
  await alarm.look(0);
  assert.deepEqual(
    told.map(({ code }) => code),
    ["consumer-stopped"],
  );
});

test("a queue that stays stuck is told in time, although the cause changes between two looks", async (t) => {
  const { store, pool } = await testStore(t);
  const { told, onProblem } = keepTold();
  const alarm = new Alarm({ store, onProblem, log: createLog(keepLog().logger) });
  const finding = (code: Finding["code"], queue: string): Finding =>
    findingOf(store, code, { problem: queue, why: "", fix: "", about: [queue] });
  await alarm.look(0, [finding("keeps-failing", '"email"')]);
  await longAgo(pool, "since");
  await alarm.look(0, [finding("destination-paused", '"email"'), finding("destination-paused", '"bank"')]);
  assert.deepEqual(
    told.map(({ code, problem }) => `${code} ${problem}`),
    ['destination-paused "email"'],
  );
});

test("onProblem of an inbox and of a relay hears what went wrong, before the run ends", async (t) => {
  const { store, pool } = await testStore(t);
  const { told, onProblem } = keepTold();
  const { logger } = keepLog();
  const shared = { store, logger, onProblem };
  const inbox = new TestRoute({ ...shared, consumer });
  const message = { producer: "shop", id: "1", payload: "secret-payload" };
  await inbox.run(listSource([message]), ({ id }, { outbox }) => {
    outbox.send({ destination: "there", id, payload: "secret-payload" });
  }).finished;
  assert.equal(told.length, 0);
  await inbox.run(listSource([{ ...message, id: "2" }]), (given) => {
    throw new PermanentError(`cannot read ${given.text()}`);
  }).finished;
  assert.equal(told.length, 1);
  assert.ok(told[0]!.problem.includes("handler-rejected"));

  const relay = createRelay({
    producer: consumer,
    ...shared,
    destinations: { there: () => refused(new Error("secret-payload")) },
  });
  await relay.start();
  await until(pool, "exists (select from quarantine where queue = '>there')");
  await relay.stop();
  assert.ok(told[1]!.problem.startsWith('There are new effects for "there" in quarantine'), told[1]!.problem);
  assert.ok(!JSON.stringify(told).includes("secret"));
  assert.throws(
    () => new TestRoute({ ...shared, consumer, onProblem: "x" as never }),
    /onProblem must be a function/,
  );
});

/** A webhook that keeps what it is told. It answers with `status`. */
async function webhook(t: Scope): Promise<{ url: string; told: string[]; answer: { status: number } }> {
  const told: string[] = [];
  const answer = { status: 200 };
  const server = createServer((request: IncomingMessage, response) => {
    void text(request).then((body) => {
      const said = (JSON.parse(body) as { text: string }).text;
      if (answer.status === 200 && !said.includes("fsync")) told.push(said);
      response.writeHead(answer.status).end();
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestEnd(t, () => void server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook/s3cr3t`, told, answer };
}

function secretFile(directory: string, content: string): string {
  const path = join(directory, "secret");
  writeFileSync(path, content);
  return path;
}

test("inbox run and inbox doctor --alert tell a webhook, whose URL is never shown, also that the database is away", async (t) => {
  const { cwd, env, run, file } = await runCase(t);
  const { url, told, answer } = await webhook(t);
  const never = payments(5).map((payment) => ({ ...payment, kind: "never" }));
  const source = file("payments", [...payments(20, 100), ...never]);
  answer.status = 503;
  const first = await run("credit", "--source", source, "--alert", url);
  assert.deepEqual([first.code, first.summary.applied], [3, 20]);
  assert.match(first.stderr, /An alert was not delivered.*the webhook answered 503/);

  answer.status = 200;
  const schema = env["PGOPTIONS"]!.split("=")[1]!;
  const doctor = (more: Record<string, string>, ...args: string[]) =>
    runInbox(["doctor", "--schema", schema, ...args], { cwd, env: { ...env, ...more } });
  const second = await doctor({}, "--alert", secretFile(cwd, `${url}\n`));
  assert.match(
    told[0]!,
    /^transactional-inbox: There are new messages of "accounting" in quarantine: handler-rejected \(5 so far\)\.\n[^]*\n    npx --no-install inbox quarantine show \d+ --schema /,
  );
  const third = await doctor({ INBOX_ALERT: secretFile(cwd, "s3cr3t") });
  assert.equal(third.code, 2);
  assert.match(third.stderr, /must be a URL that begins with https/);
  const fourth = await doctor({}, "--alert", `${url} `.replace("http", "ftp"));
  for (const { stdout, stderr } of [first, second, third, fourth])
    assert.ok(!`${stdout}${stderr}`.includes("s3cr3t"), stderr);
  assert.equal(told.length, 1, "its blocked keys are the same problem");

  const away = await doctor({ DATABASE_URL: "postgres://127.0.0.1:9/shop" }, "--alert", url);
  assert.equal(away.code, 1);
  assert.match(told[1]!, /"inbox doctor" could not look for problems: store-unavailable\./);
});
