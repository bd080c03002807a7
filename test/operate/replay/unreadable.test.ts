import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import test, { type TestContext } from "node:test";
import { createItemReader } from "../../../src/message/formats/read-items.ts";
import { createAdmin, formats, quarantine, type MessageHandler } from "../../../src/index.ts";
import type { Format } from "../../../src/message/formats/format.ts";
import { decodeAll } from "../../../src/message/formats/undecoded.ts";
import { planReplay, replayFile, type ReplayPolicy } from "../../../src/replay.ts";
import { keepLog } from "../../support/log.ts";
import { lineOf, messageOf, testReplay, why, type Payment } from "./support.ts";

const json = formats.json({ idPath: "/id", producer: "shop", keyPath: "/account" });
const broken = formats.custom(() => {
  throw new Error("No such schema.");
});
const line = (id: string, amount: number): string => lineOf({ id, account: "a", amount });
const rebuild = { kind: "rebuild", of: "balances@1", consumer: "view" } as const;
const version = (number: number) => ({ kind: "projection", name: "balances", version: number }) as const;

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
    async run(policy: ReplayPolicy, identity: Format, lines: readonly string[]) {
      writeFileSync(made.path("log.ndjson"), `${lines.join("\n")}\n`);
      const source = replayFile({ from: made.path("log.ndjson"), identity });
      return (await made.replay({ policy, source, handler, fromStart: true }).finished).counts;
    },
  };
}

test("a discarded delivery is not applied because its id came again with another payload", async (t) => {
  const { deliver, discard, run, amounts } = await shop(t);
  await deliver(broken, line("x", 12_000));
  await discard("balances@1");
  await deliver(json, line("x", 120));
  const { rejected, conflicts } = await run(rebuild, json, [line("x", 12_000), line("x", 120)]);
  assert.deepEqual([amounts, rejected, conflicts], [[], 1, 1]);
});

test("a discard holds after the decoder is mended", async (t) => {
  const { deliver, discard, run, amounts } = await shop(t);
  const body = `2${line("x", 9_000)}`;
  await deliver(
    formats.decoded((bytes) => ({ wrapped: bytes.toString() }), json),
    body,
  );
  await discard("balances@1");
  const { rejected } = await run(
    rebuild,
    formats.decoded((bytes) => bytes.subarray(1), json),
    [body],
  );
  assert.deepEqual([amounts, rejected], [[], 1]);
});

test("the discard of a list holds if a file splits it", async (t) => {
  const { deliver, discard, run, amounts } = await shop(t);
  const body = `[${line("x", 4_000)},${line("y", 3_000)}]`;
  await deliver(json, body);
  await discard("balances@1");
  const { rejected } = await run(rebuild, json, [body]);
  assert.deepEqual([amounts, rejected], [[], 1]);
});

test("a delivery that was given another id, and then discarded, is not applied", async (t) => {
  const { inbox, deliver, giveId, discard, run, amounts } = await shop(t);
  await deliver(broken, line("x", 99_000));
  await giveId("balances@1", "by-hand");
  await inbox.work(() => quarantine("too much"), { untilDrained: true }).finished;
  await discard("balances@1");
  const { rejected } = await run(rebuild, json, [line("x", 99_000)]);
  assert.deepEqual([amounts, rejected], [[], 1]);
});

test("a delivery that was only given its own id is applied, also after that id is deleted", async (t) => {
  const { inbox, pool, deliver, giveId, run, amounts } = await shop(t);
  await deliver(broken, line("x", 5));
  await giveId("balances@1", "x");
  await inbox.work(() => [], { untilDrained: true }).finished;
  await pool.query("delete from message");
  await run(rebuild, json, [line("x", 5)]);
  assert.deepEqual(amounts, [5]);
});

test("giving an id to a delivery does not hold back other messages with the same payload", async (t) => {
  const { inbox, pool, deliver, giveId, run, amounts } = await shop(t);
  const body = JSON.stringify({ amount: 10 });
  for (const id of ["x", "y"]) {
    await deliver(json, body);
    await giveId("balances@1", id);
  }
  await inbox.work(() => [], { untilDrained: true }).finished;
  await pool.query("delete from message");
  const lines = ["x", "y", "z"].map((id) => JSON.stringify({ headers: { id }, body }));
  await run(rebuild, formats.header({ idHeader: "id", producer: "shop" }), lines);
  assert.deepEqual(amounts, [10, 10, 10]);
});

test("a delivery that was repaired in the replay is not applied again under the id of the mended format", async (t) => {
  const { deliver, giveId, run, amounts } = await shop(t);
  await deliver(json, line("x", 70));
  await run(rebuild, broken, [line("x", 70)]);
  await giveId("view", "by-hand");
  await run(rebuild, json, [line("x", 70)]);
  assert.deepEqual(amounts, [70]);
});

test("a decision holds for the next version while the version between has not decided", async (t) => {
  const { deliver, discard, run, amounts } = await shop(t);
  await deliver(broken, line("x", 900));
  await discard("balances@1");
  for (const number of [2, 3]) assert.equal((await run(version(number), json, [line("x", 900)])).rejected, 1);
  assert.deepEqual(amounts, []);
});

test("the live consumer asks for a decision about what a replay has left behind a key", async (t) => {
  const { admin, inboxWith, deliver, discard, open, run, handler, amounts } = await shop(t);
  const lines = [line("x", 900), line("y", 800), line("z", 700)];
  for (const one of lines) await deliver(broken, one);
  await discard("balances@1");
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

test("a replay warns if a message that is new to the original may come from an unreadable delivery", async (t) => {
  const { store, inbox, lines, replay, handler, deliver, discard } = await shop(t);
  const known = { id: "known", account: "a", amount: 1 };
  const fraud = { id: "fraud", account: "a", amount: 9_000 };
  async function warningsOf(...payments: readonly Payment[]): Promise<string> {
    const warnings: string[] = [];
    const source = lines("log.ndjson", payments);
    await planReplay({ store, policy: rebuild, source, onWarning: (text) => warnings.push(text) });
    return warnings.join();
  }
  await inbox.process(messageOf(known), () => []);
  await deliver(broken, lineOf(fraud));
  assert.match(await warningsOf(known, fraud), /entry 1 .* No one has decided .* such as "fraud"/);
  await discard("balances@1");
  assert.equal(await warningsOf(known, { ...known, id: "new" }, fraud), "");
  assert.equal(await warningsOf(known), "");

  const inOtherForm = { ...fraud, account: "decoded" };
  assert.match(await warningsOf(known, inOtherForm), /It was discarded.* such as "fraud"/);
  const logged: string[] = [];
  const logger = { ...keepLog().logger, warn: (text: string) => void logged.push(text) };
  const source = lines("log.ndjson", [known, inOtherForm]);
  await replay({ policy: rebuild, source, handler, inbox: { logger } }).finished;
  assert.match(logged.join(), /It was discarded.* such as "fraud"/);
});
