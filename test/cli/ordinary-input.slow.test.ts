import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, truncateSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { documents } from "../../src/brokers/files/documents.ts";
import { ndjson, type NdjsonOptions } from "../../src/brokers/files/ndjson.ts";
import { PermanentError } from "../../src/errors.ts";
import type { Source } from "../../src/inbox/source.ts";
import { json } from "../../src/message/formats/json.ts";
import type { Message, MessageInput } from "../../src/message/message.ts";
import { printedCommand } from "../../src/message/printed-command.ts";
import { testOutbox } from "../support/outbox.ts";
import { objects, testDesk, type TestDesk } from "./desk.ts";
import { runHere } from "./in-process.ts";
import type { RunResult } from "./run-inbox.ts";
import { TestRoute } from "../support/route.ts";
import { consumerModule } from "./consumer-module.ts";
import { ownModule } from "./own-module.ts";

const lines = (values: readonly object[]): string =>
  values.map((value) => `${JSON.stringify(value)}\n`).join("");
const identify = (...args: string[]): Promise<RunResult> =>
  runHere(["identify", "--json", ...args], { env: {} });
const identity = json({ idPath: "/id", producer: "shop" });

function inboxOf({ store }: TestDesk, consumer = "accounting", warnings: string[] = []): TestRoute {
  const quiet = (): void => undefined;
  return new TestRoute({
    store,
    consumer,
    logger: { debug: quiet, info: quiet, error: quiet, warn: (text) => void warnings.push(text) },
  });
}

async function handled(inbox: TestRoute, source: Source): Promise<Message[]> {
  const messages: Message[] = [];
  await inbox.run(source, (message) => void messages.push(message)).finished;
  return messages;
}

const quarantine = (desk: TestDesk, parts: Partial<MessageInput> = {}): Promise<unknown> =>
  inboxOf(desk).process({ producer: "shop", id: "pay-1", payload: '{"amount":5}', ...parts }, () => {
    throw new PermanentError("no such account");
  });

function memory(saved = new Map<string, string>()): NonNullable<NdjsonOptions["checkpoints"]> {
  return { load: async (key) => saved.get(key), save: async (key, value) => void saved.set(key, value) };
}

test("JSON in the shapes that tools write gives the same messages", async (t) => {
  const { file } = await testDesk(t);
  const both = [
    { id: "a", n: 1 },
    { id: "b", n: 2 },
  ];
  const [a, b] = both.map((one) => JSON.stringify(one));
  const clean = file("clean.ndjson", lines(both));
  for (const text of [
    JSON.stringify(both),
    `\ufeff${JSON.stringify(both, null, 2)}`,
    `[${a}, \n ${b}]`,
    `${a}${b}`,
    both.map((one) => JSON.stringify(one, null, 2)).join("\n"),
    JSON.stringify({ object: "list", data: both }),
    JSON.stringify({ Records: [a, b].map((body) => ({ messageId: "m", body, eventSource: "aws:sqs" })) }),
    lines([a, b].map((payload) => ({ topic: "t", tstype: "create", key: null, payload }))),
  ]) {
    const { stdout } = await identify(
      clean,
      file("other.json", text),
      "--id-path",
      "id",
      "--producer",
      "shop",
    );
    const verdicts = objects(stdout).map(({ verdict }) => (verdict as { is: string } | undefined)?.is);
    assert.deepEqual(verdicts, ["new", "new", "duplicate", "duplicate"], text);
  }
});

test("a file or a flag that cannot be used is refused with the cause", async (t) => {
  const { file } = await testDesk(t);
  assert.match((await identify(file("a.json", '{\n "id": "a",\n "n": x\n}'))).stderr, /line 3, column 7/);
  const large = file("large.json", "[\n{");
  truncateSync(large, 65 * 2 ** 20);
  assert.match((await identify(large)).stderr, /too large: the limit/);
  const stripe = [file("event.json", '{"id":"evt_1"}'), "--identity", "stripe", "--id-path"];
  assert.equal((await identify(...stripe, "data.id")).code, 2);
  const harmless = await identify(...stripe, "id");
  assert.equal(harmless.code, 0);
  assert.match(harmless.stderr, /warning: --id-path is ignored/);
});

test("a run and reconcile compare payloads as the format does", async (t) => {
  const desk = await testDesk(t);
  const event = (pending_webhooks: number, amount = 5): object => ({ id: "evt_1", amount, pending_webhooks });
  const from = desk.file("events.ndjson", lines([event(50), event(40)]));
  assert.equal((await handled(inboxOf(desk), ndjson({ from, identity: "stripe" }))).length, 1);
  assert.equal((await desk.inbox("quarantine", "list", "--json")).stdout, "");
  for (const [amount, code] of [
    [5, 0],
    [6, 3],
  ]) {
    const sent = desk.file(
      "sent.ndjson",
      lines([{ id: "evt_1", payload: JSON.stringify(event(0, amount)) }]),
    );
    const result = await desk.inbox(
      "reconcile",
      "--consumer",
      "accounting",
      "--producer",
      "stripe",
      "--file",
      sent,
    );
    assert.equal(result.code, code);
  }
});

test("a bookmark skips neither a corrected line nor a file that is read for another tenant", async (t) => {
  const desk = await testDesk(t);
  const payments = ["a", "b", "c"].map((id): object => ({ id, note: "x".repeat(5_000) }));
  const checkpoints = memory();
  const run = async (text: string, tenant?: string): Promise<number> =>
    (
      await handled(
        inboxOf(desk),
        ndjson({ from: desk.file("p.ndjson", text), identity, checkpoints, tenant }),
      )
    ).length;
  assert.equal(await run(lines(payments).replace('"id":"b"', '"ID":"b"')), 2);
  assert.equal(await run(lines(payments)), 1);
  assert.equal(await run(lines(payments), "north"), 3);
});

test("a directory's run names what it skips, and reads a document again when the options change", async (t) => {
  const desk = await testDesk(t);
  const from = dirname(desk.file("a.json", '{"id":"a"}'));
  mkdirSync(join(from, "december"));
  const warnings: string[] = [];
  const checkpoints = memory();
  const counts: number[] = [];
  for (const options of [{ maxFileBytes: 3 }, {}, { tenant: "north" }])
    counts.push(
      (
        await handled(
          inboxOf(desk, "accounting", warnings),
          documents({ from, identity, checkpoints, ...options }),
        )
      ).length,
    );
  assert.deepEqual(counts, [0, 1, 1]);
  assert.match(warnings.join(), /Skipped in .*"december"/);
});

test("exported messages keep their tenants and headers", async (t) => {
  const desk = await testDesk(t);
  const headers = { "x-region": "eu" };
  for (const tenant of ["north", "south"]) await quarantine(desk, { tenant, headers });
  const from = desk.file(
    "entries.ndjson",
    (await desk.inbox("quarantine", "list", "--bodies", ...ownModule(desk))).stdout,
  );
  const all = await handled(inboxOf(desk, "all"), ndjson({ from, identity: "cloudevents" }));
  assert.deepEqual(all.map(({ tenant }) => tenant).sort(), ["north", "south"]);
  const own = await handled(inboxOf(desk, "one"), ndjson({ from, identity: "cloudevents", tenant: "south" }));
  assert.deepEqual(
    own.map((one) => [one.tenant, one.type, one.headers, one.text()]),
    [["south", undefined, headers, '{"amount":5}']],
  );
});

test("a printed command finds its message after a shell has read it", async (t) => {
  const desk = await testDesk(t);
  for (const id of ["-Nq3x", "it's $HOME", "two\nlines  ż"]) {
    const names = { producer: "shop", tenant: "-north" };
    await quarantine(desk, { id, ...names });
    const line = printedCommand(desk.schema, "explain --json", {
      "--": id,
      consumer: "accounting",
      ...names,
    });
    const words = execFileSync("bash", ["-c", `printf '%s\\0' ${line}`], { encoding: "utf8" }).split("\0");
    const [found] = objects(
      (await runHere(words.slice(words.indexOf("inbox") + 1, -1), { env: desk.env })).stdout,
    );
    assert.deepEqual([found?.["id"], found?.["state"]], [id, "quarantined"]);
  }
});

test("a repair that breaks JSON is refused, and mistyped retention gets a warning", async (t) => {
  const desk = await testDesk(t);
  await quarantine(desk);
  const id = String(objects((await desk.inbox("quarantine", "list", "--json")).stdout)[0]?.["id"]);
  const why = ["--why", "a test", "--by", "ann"];
  for (const payload of ['{"amount":6,}', "", Buffer.from("\ufeff{}", "utf16le")]) {
    const { stderr } = await desk.inbox(
      "quarantine",
      "repair",
      id,
      "--payload",
      desk.file("fixed", payload),
      ...ownModule(desk),
      ...why,
    );
    assert.match(stderr, /cannot be repaired. Its payload was JSON/);
  }
  const { stderr } = await desk.inbox("retention", "set", "6m", "--consumer", "Accounting", ...why);
  assert.match(stderr, /m means minutes.*\n.*There are: "accounting"/);
});

test("every command refuses a consumer that it does not know, and warns of minutes", async (t) => {
  const desk = await testDesk(t);
  await quarantine(desk);
  const wrong = ["--consumer", "Accounting"];
  for (const args of [
    ["reconcile", ...wrong, "--producer", "shop", "--file", desk.file("sent.txt", "a\n")],
    [
      "reconcile",
      "--consumer",
      "accounting",
      "--other-consumer",
      "Accounting",
      "--other-schema",
      desk.store.schema,
    ],
    ["explain", "a", ...wrong],
    ["erase", "a", ...wrong, "--producer", "shop", "--dry-run"],
    ["quarantine", "retry", ...wrong, "--dry-run"],
    ["quarantine", "purge", ...wrong, "--decided-before", "90d", "--dry-run"],
    ["replay", "list", ...wrong],
    ["replay", "retire", "Accounting", "--successor", "accounting", "--dry-run"],
    ["waiting", ...wrong],
  ])
    assert.match((await desk.inbox(...args)).stderr, /No consumer "Accounting" is known/, args.join(" "));
  assert.doesNotMatch((await desk.inbox("waiting", "--consumer", "accounting")).stderr, /warning/);
  const plan = async (flag: string): Promise<string> =>
    (await desk.inbox("retention", "plan", "--no-measure", flag, "3m")).stderr;
  assert.match(await plan("--partner-retry"), /m means minutes. For 3 months, give 93d/);
  assert.doesNotMatch(await plan("--request-tolerance"), /months/);
});

test("a capture whose body is an object is read with every digit", async (t) => {
  const desk = await testDesk(t);
  const body = '{"amount":12345678901234567890}';
  const capture = `{"headers":{"message-id":"m1"},"body":${body}}`;
  const kcat = (payload: string): string =>
    `{"topic":"t","headers":["message-id","m1"],"payload":${payload}}`;
  const all = [capture, `[${capture}]`, `{"messages":[${capture}]}`, kcat(body), kcat(JSON.stringify(body))];
  const file = desk.file("captures.ndjson", all.join("\n"));
  const { stdout } = await identify(file, "--id-header", "message-id", "--producer", "shop");
  assert.deepEqual(
    objects(stdout).map(({ id, payloadBytes }) => [id, payloadBytes]),
    all.map(() => ["m1", body.length]),
  );
});

test("identify and run name the limit of a document with too many messages", async (t) => {
  const desk = await testDesk(t);
  const items = Array.from({ length: 10_001 }, (_, id) => ({ id }));
  const format = ["--id-path", "id", "--producer", "shop"];
  for (const [name, content] of Object.entries({
    "array.json": JSON.stringify(items, null, 1),
    "line.json": `${JSON.stringify(items)}\n`,
    "jq.json": items.map((item) => JSON.stringify(item, null, 1)).join("\n"),
    "list.json": JSON.stringify(
      { messages: items.map((item) => ({ rawBody: JSON.stringify(item) })) },
      null,
      1,
    ),
  })) {
    const file = desk.file(name, content);
    const limit = /more than 10000 messages.*jq -c/;
    assert.match((await identify(file, ...format)).stdout, limit, name);
    const module = consumerModule(dirname(file), "record", {
      schema: desk.schema,
      options: `name: "${name}"`,
    });
    assert.match((await desk.inbox("run", module, "--source", file)).stderr, limit, name);
  }
});

test("commands refuse an unknown destination, and a replay an unknown consumer", async (t) => {
  const desk = await testDesk(t);
  await quarantine(desk);
  const outbox = testOutbox({ store: desk.store, producer: "shop" });
  const client = await desk.pool.connect();
  await client.query("begin");
  await outbox.send(client, { id: "1", destination: "email", json: {} });
  await client.query("commit").finally(() => client.release());
  for (const words of [["waiting"], ["quarantine", "list"], ["explain", "1"]]) {
    const { stderr } = await desk.inbox(...words, "--destination", "emial");
    assert.match(stderr, /No destination "emial" is known here\. There are: "email"/);
  }
  assert.doesNotMatch((await desk.inbox("waiting", "--destination", "email")).stderr, /warning/);
  const module = consumerModule(dirname(desk.file("empty", "")), "credit", { schema: desk.schema });
  const replay = ["replay", "run", "--dry-run", "--module", module, "--rebuild-as", "copy"];
  assert.match((await desk.inbox(...replay, "--stored", "Accounting")).stderr, /No consumer "Accounting"/);
});
