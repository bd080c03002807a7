import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import test, { type TestContext } from "node:test";
import { createItemReader } from "../../../src/message/formats/read-items.ts";
import { createAdmin, formats, quarantine, type MessageHandler } from "../../../src/index.ts";
import type { Format } from "../../../src/message/formats/format.ts";
import { decodeAll } from "../../../src/message/formats/undecoded.ts";
import { type ReplayPolicy } from "../../../src/replay.ts";
import { lineOf, messageOf, testReplay, why, type Payment, fileOf } from "./support.ts";
import { keepLog } from "../../support/log.ts";

const json = formats.json({ idPath: "/id", producer: "shop", keyPath: "/account" });
const broken = formats.custom(() => {
  throw new Error("No such schema.");
});
/** A route whose format was `broken` has this line. */
const acceptChangeFrom = { producer: "(a function)", id: "(a function)" };
const line = (id: string, amount: number): string => lineOf({ id, account: "a", amount });
const rebuild = { kind: "rebuild", of: "balances@1", consumer: "view" } as const;
const version = (number: number) => ({ kind: "projection", name: "balances", version: number }) as const;

/** The refusal of a replay that cannot tell whether these messages come from an unreadable delivery. */
const doubtAbout = (...ids: readonly string[]) => ({
  code: "replay-refused",
  message: new RegExp(`which may come from them: ${ids.map((id) => `"${id}"`).join(", ")}\\.`),
});

async function shop(t: TestContext) {
  const made = await testReplay(t);
  const admin = createAdmin({ store: made.store });
  const inbox = made.inboxWith({ consumer: "balances@1" });
  const amounts: number[] = [];
  const handler: MessageHandler = (one) => void amounts.push((one.json() as Payment).amount);
  const open = (consumer: string) => admin.listQuarantine({ consumer, status: "open" });
  return {
    ...made,
    admin,
    inbox,
    amounts,
    handler,
    open,
    async deliver(format: Format, body: string): Promise<void> {
      for (const one of await decodeAll(createItemReader(format).read({ body })))
        await inbox.process(one, () => []);
    },
    async discard(consumer: string): Promise<void> {
      for (const { id } of await open(consumer)) await admin.decide("discard", id, why);
      await admin.purge({ decidedBeforeMs: 0 }, why);
    },
    async giveId(consumer: string, id: string): Promise<void> {
      await admin.repair((await open(consumer))[0]!.id, { id, producer: "shop" }, why);
    },
    async run(policy: ReplayPolicy, format: Format, lines: readonly string[]) {
      writeFileSync(made.path("log.ndjson"), `${lines.join("\n")}\n`);
      const source = fileOf(made.path("log.ndjson"));
      return (
        await made.replay({ policy, source, format, acceptChangeFrom, handler, fromStart: true }).finished
      ).counts;
    },
  };
}

test("a discarded delivery is not applied because its id came again with another payload", async (t) => {
  const { deliver, discard, run, amounts } = await shop(t);
  await deliver(broken, line("x", 12_000));
  await discard("balances@1");
  await deliver(json, line("x", 120));
  await assert.rejects(run(rebuild, json, [line("x", 12_000), line("x", 120)]), doubtAbout("x"));
  assert.deepEqual(amounts, []);
});

test("a discard holds after the decoder is mended", async (t) => {
  const { deliver, discard, run, amounts } = await shop(t);
  const body = `2${line("x", 9_000)}`;
  await deliver(
    formats.decoded((bytes) => ({ wrapped: bytes.toString() }), json),
    body,
  );
  await discard("balances@1");
  const mended = formats.decoded((bytes) => bytes.subarray(1), json);
  await assert.rejects(run(rebuild, mended, [body]), doubtAbout("x"));
  assert.deepEqual(amounts, []);
});

test("the discard of a list holds if a file splits it", async (t) => {
  const { deliver, discard, run, amounts } = await shop(t);
  const body = `[${line("x", 4_000)},${line("y", 3_000)}]`;
  await deliver(json, body);
  await discard("balances@1");
  await assert.rejects(run(rebuild, json, [body]), doubtAbout("x", "y"));
  assert.deepEqual(amounts, []);
});

test("a delivery that was given another id, and then discarded, is not applied", async (t) => {
  const { inbox, deliver, giveId, discard, run, amounts } = await shop(t);
  await deliver(broken, line("x", 99_000));
  await giveId("balances@1", "by-hand");
  await inbox.work(() => quarantine("too much"), { untilDrained: true }).finished;
  await discard("balances@1");
  await assert.rejects(run(rebuild, json, [line("x", 99_000)]), doubtAbout("x"));
  assert.deepEqual(amounts, []);
});

test("a delivery that was only given its own id is applied while the original has that id", async (t) => {
  const { inbox, pool, deliver, giveId, run, amounts } = await shop(t);
  await deliver(broken, line("x", 5));
  await giveId("balances@1", "x");
  await inbox.work(() => [], { untilDrained: true }).finished;
  await run(rebuild, json, [line("x", 5)]);
  await pool.query("delete from message");
  await assert.rejects(run({ ...rebuild, consumer: "later" }, json, [line("x", 5)]), doubtAbout("x"));
  assert.deepEqual(amounts, [5]);
});

test("a delivery that was repaired in the replay is not applied again under the id of the mended format", async (t) => {
  const { deliver, giveId, run, amounts } = await shop(t);
  await deliver(json, line("x", 70));
  await run(rebuild, broken, [line("x", 70)]);
  await giveId("view", "by-hand");
  await assert.rejects(run(rebuild, json, [line("x", 70)]), doubtAbout("x"));
  await run(rebuild, json, []);
  assert.deepEqual(amounts, [70]);
});

test("a decision holds for the next version while the version between has not decided", async (t) => {
  const { deliver, discard, run, amounts } = await shop(t);
  await deliver(broken, line("x", 900));
  await discard("balances@1");
  await run(version(2), json, []);
  await assert.rejects(run(version(3), json, [line("x", 900)]), doubtAbout("x"));
  assert.deepEqual(amounts, []);
});

test("the live consumer asks for a decision about what a replay has left behind a key", async (t) => {
  const { admin, inbox, inboxWith, open, run, handler, amounts } = await shop(t);
  const lines = [line("x", 900), line("y", 800), line("z", 700)];
  for (const one of lines) {
    await inbox.process(messageOf(JSON.parse(one) as Payment), () => quarantine("too much"));
    const [entry] = await open("balances@1");
    await admin.repair(entry!.id, { payload: line(entry!.messageId!, 1) }, why);
    await inbox.work(() => [], { untilDrained: true }).finished;
  }
  await run(version(2), json, [...lines, line("good", 5)]);
  const live = inboxWith({ consumer: "balances@2" });
  const steps = [
    [(id: string) => admin.decide("discard", id, why), []],
    [(id: string) => admin.repair(id, { payload: line("y", 8) }, why), [8]],
    [(id: string) => admin.decide("retry", id, why), [8, 700, 5]],
  ] as const;
  for (const [decide, expected] of steps) {
    await decide((await open("balances@2"))[0]!.id);
    await live.work(handler, { untilDrained: true }).finished;
    assert.deepEqual(amounts, expected);
  }
});

test("a replay that allows doubts warns if a message that is new to the original may come from an unreadable delivery", async (t) => {
  const { inbox, lines, replay, handler, deliver, discard, plan } = await shop(t);
  const known = { id: "known", account: "a", amount: 1 };
  const fraud = { id: "fraud", account: "a", amount: 9_000 };
  async function warningsOf(...payments: readonly Payment[]): Promise<string> {
    const warnings: string[] = [];
    const source = lines("log.ndjson", payments);
    await plan({ policy: rebuild, source, allowDoubts: true, onWarning: (text) => warnings.push(text) });
    return warnings.join();
  }
  await inbox.process(messageOf(known), () => []);
  await deliver(broken, lineOf(fraud));
  assert.match(await warningsOf(known, fraud), /entry 1 .* \(open\).* from them: "fraud"/);
  await discard("balances@1");
  assert.match(await warningsOf(known, { ...known, id: "new" }, fraud), /from them: "new", "fraud"/);
  assert.equal(await warningsOf(known), "");

  const inOtherForm = { ...fraud, account: "decoded" };
  assert.match(await warningsOf(known, inOtherForm), /\(discarded\).* from them: "fraud"/);
  const logged: string[] = [];
  const logger = { ...keepLog().logger, warn: (text: string) => void logged.push(text) };
  const source = lines("log.ndjson", [known, inOtherForm]);
  await replay({ policy: rebuild, source, handler, allowDoubts: true, changes: { logger } }).finished;
  assert.match(logged.join(), /\(discarded\).* from them: "fraud"/);
});
