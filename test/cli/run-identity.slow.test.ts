import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { migrate } from "../../src/store/schema/install.ts";
import { postgres } from "../../src/store/postgres.ts";
import { sampleBytes } from "../message/samples.ts";
import { testDatabase } from "../support/postgres.ts";
import type { Scope } from "../support/cleanup.ts";
import { ownDirectory } from "../brokers/files/harness.ts";
import { moveHorizon } from "../support/horizon.ts";
import { summaryIn } from "./run-case.ts";
import { objects } from "./desk.ts";
import { runInbox, type RunResult } from "./run-inbox.ts";
import { consumerModule } from "./consumer-module.ts";

const plainLines = 'formats.json({ idPath: "/id", producer: "shop" })';

async function identityCase(t: Scope) {
  const cwd = ownDirectory(t);
  const { url, schema, pool } = await testDatabase(t);
  const env = { DATABASE_URL: url, PGOPTIONS: `-c search_path=${schema}` };
  /** `format` and `options` are code of the module. */
  const run = (
    format: string,
    source: string,
    { options = "", flags = [] as string[] } = {},
  ): Promise<RunResult> => {
    const module = consumerModule(cwd, "record", { schema, format, options });
    return runInbox(["run", module, "--json", "--source", source, ...flags], { cwd, env });
  };
  return { cwd, pool, schema, run };
}

test("inbox run applies every interchange of an EDIFACT file once, and finds the file done", async (t) => {
  const { cwd, pool, run } = await identityCase(t);
  const file = join(cwd, "orders.edi");
  writeFileSync(file, sampleBytes("13-edifact-multi-interchange.edi"));
  const first = await run("edifact()", file);
  assert.equal(first.code, 3, first.stderr);
  const { applied, conflicts, rejected } = summaryIn(first.stdout);
  assert.deepEqual({ applied, conflicts, rejected }, { applied: 3, conflicts: 1, rejected: 1 });
  assert.match(first.stderr, /1 ignored: an interchange with the test indicator\./);
  assert.deepEqual(Object.values((JSON.parse(first.stdout) as { ignored: object }).ignored), [1]);
  const again = await run("edifact()", file);
  assert.deepEqual([again.code, summaryIn(again.stdout).deliveries], [0, 0]);
  assert.match(again.stderr, /1 of 1 files were done before/);
  const whole = await run("edifact()", file, { flags: ["--no-resume"] });
  assert.equal(summaryIn(whole.stdout).duplicates, 3);
  const { rows } = await pool.query("select count(*)::int as n from applied");
  assert.deepEqual(rows, [{ n: 3 }]);
});

test("inbox run takes a directory of AS4 messages", async (t) => {
  const { cwd, run } = await identityCase(t);
  const inbound = join(cwd, "inbound");
  mkdirSync(inbound);
  writeFileSync(join(inbound, "1.xml"), sampleBytes("15-as4-usermessage.xml"));
  writeFileSync(
    join(inbound, "2.xml"),
    sampleBytes("15-as4-usermessage.xml").toString().replace("08:15:30.000Z", "09:15:30.000Z"),
  );
  writeFileSync(join(inbound, "3.xml"), sampleBytes("17-as4-xxe-attempt.xml"));
  const as4 = await run("as4()", inbound);
  assert.equal(as4.code, 3, as4.stderr);
  const { applied, duplicates, rejected } = summaryIn(as4.stdout);
  assert.deepEqual({ applied, duplicates, rejected }, { applied: 1, duplicates: 1, rejected: 1 });
});

test("inbox run takes SQS lines with the id in the body", async (t) => {
  const { cwd, run } = await identityCase(t);
  const queue = join(cwd, "queue.ndjson");
  const message = (n: number): string => JSON.stringify({ MessageId: `m-${n}`, Body: '{"eventId":"e"}' });
  writeFileSync(queue, `${message(1)}\n${message(2)}\n`);
  const sqs = await run('formats.sqs({ idPath: "/eventId", producer: "shop" })', queue);
  assert.equal(sqs.code, 0, sqs.stderr);
  assert.deepEqual([summaryIn(sqs.stdout).applied, summaryIn(sqs.stdout).duplicates], [1, 1]);
});

test("inbox run with idTime: an id from before what is forgotten is late, one without a time is not", async (t) => {
  const { cwd, pool, run, schema } = await identityCase(t);
  const file = join(cwd, "ids.ndjson");
  const [ulidOf2016, word] = ["01ARYZ6S41TSV4RRFFQ69G5FAV", "no-time"];
  writeFileSync(file, `${JSON.stringify({ id: ulidOf2016 })}\n${JSON.stringify({ id: word })}\n`);
  await migrate(pool, { schema });
  await moveHorizon(postgres(pool, { schema }), "books");
  const told = await run(plainLines, file, { options: 'name: "books", idTime: "ulid"' });
  assert.equal(told.code, 3, told.stderr);
  assert.deepEqual([summaryIn(told.stdout).late, summaryIn(told.stdout).applied], [1, 1]);
  const { rows } = await pool.query("select message_id as id, code from quarantine");
  assert.deepEqual(rows, [{ id: ulidOf2016, code: "late" }]);
});

test("inbox run takes for each message's identity what inbox identify shows, with the format that it guesses", async (t) => {
  const { cwd, pool, run } = await identityCase(t);
  const plain = join(cwd, "orders.ndjson");
  writeFileSync(plain, '{"id":7,"total":1.50}\n{"total":1.5,"id":7}\n{"id":8}\n{"total":2}\n');
  const sample = (name: string): string => join(import.meta.dirname, "../support/samples", name);
  const files: readonly (readonly [file: string, format: string, ...options: string[]])[] = [
    [plain, plainLines, "--producer", "shop"],
    [sample("01-cloudevents-structured-http.json"), '"cloudevents"'],
    [sample("02-cloudevents-binary-kafka.json"), '"cloudevents"'],
    [sample("13-edifact-multi-interchange.edi"), "edifact()"],
    [sample("15-as4-usermessage.xml"), "as4()"],
    [sample("17-as4-xxe-attempt.xml"), "as4()"],
  ];
  for (const [index, [file, format, ...options]] of files.entries()) {
    const shown = await runInbox(["identify", file, "--json", ...options]);
    const expected = objects(shown.stdout);
    const ofKind = (...kinds: string[]) =>
      expected.filter(({ kind, verdict }) => kinds.includes((verdict as { is: string })?.is ?? kind)).length;
    const consumer = `consumer-${index}`;
    const ran = await run(format, file, { options: `name: "${consumer}"` });
    const { applied, duplicates, conflicts, rejected } = summaryIn(ran.stdout);
    assert.deepEqual(
      { applied, duplicates, conflicts, rejected },
      {
        applied: ofKind("new"),
        duplicates: ofKind("duplicate"),
        conflicts: ofKind("conflict"),
        rejected: ofKind("rejected"),
      },
      `${file}\n${shown.stdout}\n${ran.stderr}`,
    );
    const { rows } = await pool.query<{ name: string }>(
      "select producer || ' ' || message_id as name from message where consumer = $1 order by 1",
      [consumer],
    );
    const names = expected
      .filter(({ kind }) => kind === "message")
      .map(({ producer, id }) => `${String(producer)} ${String(id)}`);
    assert.deepEqual(rows.map(({ name }) => name).sort(), [...new Set(names)].sort());
    assert.match(shown.stderr, /is read as .* To choose it yourself: --identity /);
  }
});

test("a line with its id at idPath is the message, even if it looks like a capture", async (t) => {
  const { cwd, pool, run } = await identityCase(t);
  const lines = [
    { id: "sms-1", Body: "Hello" },
    { id: "mail-1", headers: { subject: "Hello" }, data: "text" },
    { id: "chat-1", messages: [{ Body: "Hello" }] },
    { topic: "orders", headers: {}, value: '{"id":"captured-1"}' },
  ];
  const ids = lines.map(({ id }) => id ?? "captured-1");
  const options = ["--id-path", "id", "--producer", "shop"];
  const asLines = join(cwd, "lines.ndjson");
  writeFileSync(asLines, lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
  const spread = join(cwd, "spread.json");
  writeFileSync(spread, JSON.stringify({ id: "sms-2", Body: "Hello" }, undefined, 2));
  for (const [file, expected] of [
    [asLines, ids],
    [spread, ["sms-2"]],
  ] as const) {
    const shown = await runInbox(["identify", file, "--json", ...options]);
    assert.deepEqual(
      objects(shown.stdout).map(({ id }) => id),
      expected,
    );
    const ran = await run(plainLines, file);
    assert.deepEqual([ran.code, summaryIn(ran.stdout).applied], [0, expected.length], ran.stderr);
  }
  const { rows } = await pool.query<{ id: string }>("select message_id as id from message");
  assert.deepEqual(rows.map(({ id }) => id).sort(), [...ids, "sms-2"].sort());
});

test("identify names messages without a producer and a file of no known format, and an empty file is no failure", async (t) => {
  const { cwd, run } = await identityCase(t);
  const file = join(cwd, "in.txt");
  for (const [content, expected] of [
    ['{"id":1}\n', /do not say who produced them.*--producer NAME/],
    ["id;amount\n1;5\n", /in\.txt does not begin with messages of a known format/],
  ] as const) {
    writeFileSync(file, content);
    const shown = await runInbox(["identify", file]);
    assert.equal(shown.code, 3);
    assert.match(shown.stderr, expected);
  }
  writeFileSync(file, "");
  assert.equal((await run(plainLines, file)).code, 0);
  const shown = await runInbox(["identify", file]);
  assert.deepEqual([shown.code, shown.stdout, shown.stderr], [0, "", "in.txt is empty.\n"]);
});

test("inbox identify refuses flags that do not fit together, and names what fits", async () => {
  const wrong: readonly (readonly [readonly string[], RegExp])[] = [
    [["--identity", "nothing"], /Allowed choices are as4, cloudevents/],
    [["--identity", "json"], /--identity json needs --id-path/],
    [["--identity", "header"], /--identity header needs --id-header/],
    [["--id-rule", "uuid"], /--id-rule needs --id-header/],
    [["--identity", "stripe", "--id-path", "/a"], /stripe does not use --id-path/],
  ];
  for (const [args, expected] of wrong) {
    const { code, stderr } = await runInbox(["identify", "x", ...args]);
    assert.equal(code, 2, stderr);
    assert.match(stderr, expected);
  }
});

test("inbox run refuses stdin for a format of whole documents", async (t) => {
  const { run } = await identityCase(t);
  const { code, stderr } = await run("edifact()", "-");
  assert.equal(code, 2, stderr);
  assert.match(stderr, /edifact has whole documents: give a file/);
});
