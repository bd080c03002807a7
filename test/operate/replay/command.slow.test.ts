import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { createAdmin, quarantine } from "../../../src/index.ts";
import { rejectMessage } from "../../../src/message/reject-message.ts";
import { projection } from "../../../src/operate/replay/policy.ts";
import { runHere } from "../../cli/in-process.ts";
import type { RunResult } from "../../cli/run-inbox.ts";
import { testTopic } from "../../brokers/kafka/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { lineOf, messageOf, payments, record, testReplay, type TestReplay } from "./support.ts";
import { moduleHead } from "../../cli/consumer-module.ts";
import { TestRoute } from "../../support/route.ts";

const handler = `
export default async ({ id }, { tx }) => {
  await tx.query("insert into done values ('handler', $1)", [id]);
};
`;

/** A consumer with the route that `testReplay` has. Its own handler must not run. */
const declaring = (name: string, schema: string, format: string): string => `${moduleHead}
const events = { format: ${format}, handler: () => Promise.reject(new PermanentError("not this handler")) };
export default defineConsumer({ name: "${name}", schema: "${schema}", pool, handlerVersion: "9", routes: { events } });`;

interface Case extends TestReplay {
  readonly inboxCommand: (...args: readonly string[]) => Promise<RunResult>;
  readonly answering: (answers: readonly string[], ...args: readonly string[]) => Promise<RunResult>;
  readonly handler: string;
  /** Writes the module of a consumer, and returns the flag that names it. */
  readonly moduleOf: (name?: string, format?: string) => readonly string[];
  readonly file: (name: string, text: string) => string;
}

async function testCase(t: TestContext, more: Readonly<Record<string, string>> = {}): Promise<Case> {
  const at = await testReplay(t);
  const directory = mkdtempSync(join(tmpdir(), "inbox-replay-command-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true, force: true }));
  const url = new URL(at.url);
  url.searchParams.set("options", `-c search_path=${at.schema}`);
  const env = { DATABASE_URL: url.href, ...more };
  const file = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const withSchema = (args: readonly string[]): string[] => ["replay", ...args, "--schema", at.schema];
  return {
    ...at,
    file,
    handler: file("handler.mjs", handler),
    moduleOf: (
      name = "accounting",
      format = 'formats.json({ idPath: "/id", producer: "shop", keyPath: "/account" })',
    ) => ["--module", file(`${name}.mjs`, declaring(name, at.schema, format))],
    inboxCommand: (...args) => runHere(withSchema(args), { env }),
    answering: (answers, ...args) => runHere(withSchema(args), { env, answers }),
  };
}

const linesOf = (count: number): string =>
  payments(count)
    .map((one) => `${lineOf(one)}\n`)
    .join("");

const why = ["--by", "ann", "--why", "the sums were wrong"];

test("inbox replay run prints a warning of its plan only once", async (t) => {
  const { store, inboxCommand, handler: module, moduleOf, file } = await testCase(t);
  const unreadable = rejectMessage({ code: "malformed", text: "No id.", bytes: Buffer.from("?") });
  await new TestRoute({ store, consumer: "accounting", logger: keepLog().logger }).accept(unreadable);
  const source = ["--source", file("all.ndjson", linesOf(1)), ...moduleOf()];
  const rebuild = ["--of", "accounting", "--rebuild-as", "view", "--at-most", "1", "--allow-doubts"];
  const { stderr } = await inboxCommand("run", module, ...rebuild, ...source, ...why);
  assert.match(stderr, /1 applied/);
  assert.equal(stderr.match(/could not read these deliveries/g)?.length, 1);
});

test("inbox replay run needs a policy, a source, a handler, a confirmation and a reason", async (t) => {
  const { inboxCommand, handler: module, moduleOf, file, column } = await testCase(t);
  const source = ["--source", file("all.ndjson", linesOf(3)), ...moduleOf()];
  const rebuild = ["--of", "accounting", "--rebuild-as", "view"];
  for (const [args, text] of [
    [[module, "--of", "accounting", ...source, "--at-most", "9", ...why], /needs one policy/],
    [[module, ...rebuild, ...moduleOf(), "--at-most", "9", ...why], /--source, --stored or --kafka/],
    [[module, ...rebuild, ...source, ...why], /Confirm this with --at-most 3/],
    [
      [module, ...rebuild, ...source, "--at-most", "2", ...why],
      /3 messages would run.*more than --at-most 2/,
    ],
    [[module, ...rebuild, ...source, "--at-most", "3", "--by", "ann"], /reason/],
    [
      [module, ...rebuild, ...source.slice(0, 2), "--at-most", "9", ...why],
      /declares no consumer.*add your consumer with --module/,
    ],
    [[module, ...rebuild, "--compensate", "m", ...source, ...why], /one policy/],
    [[...rebuild, ...source, ...why], /a second time/],
    [[module, ...rebuild, "--effects", "send", ...source, ...why], /needs --compensate/],
    [[module, ...rebuild, "--source", "-", ...moduleOf(), ...why], /more than once/],
    [[module, "--projection", "balances", ...source, ...why], /balances@3/],
  ] as const) {
    const { code, stderr } = await inboxCommand("run", ...args);
    assert.equal(code, 2, `${args.join(" ")}\n${stderr}`);
    assert.match(stderr, text);
  }
  const same = await inboxCommand(
    "run",
    module,
    "--of",
    "accounting",
    "--rebuild-as",
    "accounting",
    ...source,
    "--at-most",
    "9",
    ...why,
  );
  assert.equal(same.code, 1);
  assert.match(same.stderr, /does not apply them twice/);
  assert.deepEqual(await column("select count(*)::int from done"), [0]);
  assert.deepEqual(await column("select count(*)::int from replay"), [0]);
});

test("a dry run says what a run does, and the list says who did it", async (t) => {
  const { inbox, inboxCommand, answering, handler: module, moduleOf, file, column } = await testCase(t);
  await inbox.processBatch(payments(12).map(messageOf), record("original") as never);
  const source = ["--source", file("all.ndjson", linesOf(20)), ...moduleOf()];
  const fix = ["--of", "accounting", "--compensate", "fix-1"];
  const plan = await inboxCommand("run", "--dry-run", ...fix, ...source);
  assert.match(plan.stdout, /would run +12/);
  assert.match(plan.stderr, /leave out --dry-run, and give --at-most 12 and --why/);
  assert.match(plan.stdout, /original applied +12 by version 1/);
  assert.match(plan.stdout, /original never took +8/);
  const run = await answering(["12"], "run", module, ...fix, ...source, ...why, "--json");
  assert.equal(run.code, 3, run.stderr);
  const report = JSON.parse(run.stdout) as { consumer: string; counts: { applied: number } };
  assert.deepEqual([report.consumer, report.counts.applied], ["accounting#fix-1", 12]);
  assert.match(run.stderr, /Done: 12 messages, 12 applied, left out: 8 unknown\./);
  assert.deepEqual(
    await column("select distinct handler_version from message where consumer = 'accounting#fix-1'"),
    ["9"],
  );
  const again = JSON.parse((await inboxCommand("run", "--dry-run", ...fix, ...source, "--json")).stdout) as {
    wouldRun: number;
    applied: object;
  };
  assert.deepEqual([again.wouldRun, again.applied], [0, { 9: 12 }]);
  const wrong = await answering(
    ["11"],
    "run",
    module,
    "--of",
    "accounting",
    "--rebuild-as",
    "v",
    ...source,
    ...why,
  );
  assert.equal(wrong.code, 2);
  assert.match(wrong.stderr, /Nothing was run/);
  const list = await inboxCommand("list");
  assert.match(list.stdout, /compensate.*accounting#fix-1.*done.*12.*ann/);
  const row = JSON.parse(
    (await inboxCommand("list", "--json", "--consumer", "accounting#fix-1")).stdout,
  ) as object;
  assert.deepEqual(
    [(row as { by: string }).by, (row as { why: string }).why],
    ["ann", "the sums were wrong"],
  );
});

test("a rebuild names what was discarded, and what its source lacks", async (t) => {
  const { store, inbox, inboxCommand, handler: module, moduleOf, file } = await testCase(t);
  await inbox.processBatch(payments(3).map(messageOf), ({ id }) =>
    id === "p-0" ? quarantine("a test") : [],
  );
  const admin = createAdmin({ store });
  await admin.decide("discard", (await admin.listQuarantine())[0]!.id, { by: "ann", why: "a test" });
  const source = ["--source", file("two.ndjson", linesOf(2)), ...moduleOf()];
  const rebuild = ["--of", "accounting", "--rebuild-as", "view", "--at-most", "1"];
  const { stderr } = await inboxCommand("run", module, ...rebuild, ...source, ...why);
  assert.match(stderr, /Done: 1 message, 1 applied, left out: 1 discarded\./);
  assert.match(stderr, /Not in the source: 1 message that accounting has applied\./);
});

test("a projection is replayed from stored bodies and retires the version before", async (t) => {
  const { inboxWith, inboxCommand, handler: module, moduleOf, column } = await testCase(t);
  const all = payments(15).map(messageOf);
  await inboxWith({ consumer: "archive" }).accept(all);
  await inboxWith({ consumer: projection("balances", 2) }).processBatch(all, record("v2") as never);
  const retire = ["retire", "balances@2", "--successor", "balances@3"];
  assert.match((await inboxCommand(...retire, "--dry-run")).stderr, /No consumer "balances@3" is known/);
  await inboxWith({ consumer: projection("balances", 3) }).processBatch(
    all.slice(0, 1),
    record("handler") as never,
  );
  const early = await inboxCommand(...retire, "--dry-run");
  assert.equal(early.code, 3, early.stderr);
  assert.match(early.stdout, /missing +14/);
  assert.equal((await inboxCommand(...retire, ...why)).code, 1);
  const run = await inboxCommand(
    ...["run", module, "--projection", "balances@3", "--stored", "archive", "--at-most", "15", ...why],
    ...moduleOf("balances@2"),
  );
  assert.equal(run.code, 0, run.stderr);
  assert.deepEqual(await column("select count(*)::int from done where consumer = 'handler'"), [15]);
  const done = await inboxCommand(...retire, ...why);
  assert.equal(done.code, 0, done.stderr);
  assert.match(done.stderr, /balances@2 is retired\. balances@3 has taken over/);
  const twice = await inboxCommand(...retire, ...why);
  assert.equal(twice.code, 1);
  assert.match(twice.stderr, /already retired/);
});

test("a topic is replayed by the command, and planned before", async (t) => {
  const topic = await testTopic(t);
  if (topic === undefined) return;
  await topic.publish(["a", "b", "c"].map((id) => ({ id })));
  const {
    inboxCommand,
    handler: module,
    moduleOf,
    column,
  } = await testCase(t, { KAFKA_BROKERS: topic.brokers.join(",") });
  const rebuild = [
    "--of",
    "accounting",
    "--rebuild-as",
    "view",
    "--kafka",
    topic.topic,
    ...moduleOf("accounting", 'formats.header({ idHeader: "message-id", producer: "payments" })'),
  ];
  const group = ["--kafka-group", topic.groupId];
  const nobody = await inboxCommand("run", "--dry-run", ...rebuild);
  assert.equal(nobody.code, 2);
  assert.match(nobody.stderr, /--kafka-group/);
  const plan = await inboxCommand("run", "--dry-run", ...rebuild, ...group, "--from", "2001-01-01");
  assert.equal(plan.code, 0, plan.stderr);
  assert.match(plan.stdout, /would run +3/);
  const run = await inboxCommand("run", module, ...rebuild, ...group, "--at-most", "3", ...why);
  assert.equal(run.code, 0, run.stderr);
  assert.deepEqual(await column("select message_id from done order by 1"), ["a", "b", "c"]);
});

test("every command of replay has its help", async () => {
  for (const verb of ["run", "list", "retire"]) {
    const { code, stdout } = await runHere(["replay", verb, "--help"], { env: {} });
    assert.equal(code, 0);
    assert.match(stdout, /--json/);
    assert.match(stdout, /--schema <name>/);
  }
});

test("a replay that runs again exits with 0 once its quarantine is decided", async (t) => {
  const { store, inboxWith, inboxCommand, handler: module, moduleOf, file } = await testCase(t);
  const admin = createAdmin({ store });
  const decider = { by: "ann", why: "a typo" };
  await inboxWith({ consumer: "accounting" }).process(messageOf(payments(1)[0]!), () => quarantine("a typo"));
  await admin.repair("1", { payload: "{}" }, decider);
  const source = ["--source", file("all.ndjson", linesOf(2)), ...moduleOf(), "--at-most", "2"];
  const run = () =>
    inboxCommand("run", module, "--of", "accounting", "--rebuild-as", "view", ...source, ...why);
  const [first, second] = [await run(), await run()];
  assert.deepEqual([first.code, second.code], [3, 3]);
  assert.match(second.stderr, /Done: .* 1 waiting or in quarantine/);
  await admin.repair("2", { payload: "{}" }, decider);
  const { code, stderr } = await run();
  assert.equal(code, 0, stderr);
});
