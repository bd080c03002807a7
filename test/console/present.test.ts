import assert from "node:assert/strict";
import { test } from "node:test";
import { inboxConsole } from "../../src/console.ts";
import { doctor } from "../../src/doctor/doctor.ts";
import { groupHistory } from "../../src/store/quarantine/group-history.ts";
import { addToTally } from "../../src/store/tally.ts";
import { entryId, put, testStore, type TestStore } from "../operate/quarantine/support.ts";
import { failMany } from "./shop.ts";
import { desk } from "./desk.ts";

function pages({ store }: TestStore) {
  const answer = inboxConsole({ store, who: () => ({ name: "ann", may: "decide" }) });
  return { get: async (path: string) => (await answer(new Request(`http://localhost${path}`))).text() };
}

const applied = ({ pool }: TestStore, ago: string, messages: number): Promise<unknown> =>
  pool.query(
    "insert into tally values (date_trunc('minute', now() - $1::interval), 'accounting', 'shop', 'applied', $2, now() - $1::interval)",
    [ago, messages],
  );

test("a busy consumer that has only failed for 75 seconds is failing everywhere, and has no rate", async (t) => {
  const made = await testStore(t);
  await applied(made, "75 s", 5_000);
  await applied(made, "3 h", 1_000);
  await addToTally(made.store, "accounting", [{ producer: "shop", outcome: "failed", messages: 40 }]);
  const [now] = await made.admin.consumers();
  assert.deepEqual([now?.state, now?.perMinute], ["failing", 0]);
  assert.ok(now!.lastAppliedMs! >= 75_000 && now!.lastAppliedMs! < 600_000);
  assert.ok((await doctor(made.store)).some(({ code }) => code === "consumer-failing"));
  const { get } = pages(made);
  assert.match(
    await get("/?range=nonsense"),
    /accounting is failing[^]*5,000 messages applied and 40 failures in 60 minutes/,
  );
  assert.match(await get("/?range=6h"), /6,000 messages applied and 40 failures in 6 hours/);
  await addToTally(made.store, "accounting", [{ producer: "shop", outcome: "applied", messages: 40 }]);
  assert.equal((await made.admin.consumers())[0]?.state, "receiving");
});

test("the chart of a cause counts no other, and nothing waits for a conflict", async (t) => {
  const made = await testStore(t);
  await failMany(made.pool, { failed: 2, behind: 6 });
  await put(made.store, "copy", { code: "payload-conflict", key: "cust-1" });
  const [largest] = await made.admin.groupQuarantine();
  assert.deepEqual(await groupHistory(made.store, largest!, { steps: 3, stepMs: 1_800_000 }), [0, 2, 0]);
  const pageOf = async (id: string): Promise<string> =>
    pages(made).get(`/entry/${await entryId(made.store, id)}`);
  assert.match(await pageOf("pay-20001"), /3 later messages with the key cust-1 wait for this/);
  assert.doesNotMatch(await pageOf("copy"), /for this/);
});

test("those who may decide pause and resume a consumer, with a reason", async (t) => {
  const made = await testStore(t);
  await made.pool.query("insert into source (consumer, source, every_ms) values ('accounting', '', 1000)");
  const [{ get }, { preview }] = [pages(made), desk(made)];
  const reader = desk(made, { who: () => ({ name: "bob", may: "read" }) });
  const path = "/pause?consumer=accounting";
  const pause = await preview(path);
  assert.equal((await reader.post(path, { ...pause.fields, do: "pause", why: "x" })).status, 403);
  assert.equal((await pause({ do: "pause", why: " " })).status, 400);
  assert.match((await pause({ do: "pause", why: "<rates>" })).text, /You paused accounting/);
  assert.match(await get("/"), /accounting is paused.*ann paused it.*&\S+;rates/);
  assert.match(await get(path), /value="resume"/);
  const resume = await preview(path);
  await resume({ do: "resume", why: "mended" });
  assert.doesNotMatch(await get("/"), /paused/i);
});
