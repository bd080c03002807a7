import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test, type TestContext } from "node:test";
import { byType, createAdmin, formats, ndjson } from "../../../src/index.ts";
import { testInbox } from "../support.ts";

const events = ["1", "2"].map((id) => JSON.stringify({ id, type: "paid" }));
const formatOf = (typePath?: string) => formats.json({ idPath: "/id", producer: "shop", typePath });

async function setUp(t: TestContext) {
  const { inbox, inboxWith, store } = await testInbox(t);
  const paid: string[] = [];
  const handler = byType({ paid: ({ id }) => (paid.push(id), []) }, { others: "ignore" });
  const decision = { by: "ann", why: "the format has its typePath", expected: events.length };
  const retryAll = () => createAdmin({ store }).decideMany("retry", { consumer: "accounting" }, decision);
  return { inbox, inboxWith, handler, paid, retryAll };
}

test("a run finds the type of retried messages with today's format", async (t) => {
  const { inbox, handler, paid, retryAll } = await setUp(t);
  const run = (typePath?: string) =>
    inbox.run(
      ndjson({ from: Readable.from([Buffer.from(events.join("\n"))]), identity: formatOf(typePath) }),
      handler,
    ).finished;
  await run();
  await retryAll();
  await run("/type");
  assert.deepEqual(paid.sort(), ["1", "2"]);
});

for (const webhook of [{ verify: false } as const, undefined])
  test(`a worker finds the type of retried webhooks, if its route ${webhook ? "still has" : "has lost"} its webhook`, async (t) => {
    const { inboxWith, handler, paid, retryAll } = await setUp(t);
    const receiver = inboxWith({ format: formatOf(), webhook: { verify: false } })
      .open(handler)
      .receiver();
    for (const body of events) await receiver(new Request("http://localhost/", { method: "POST", body }));
    await retryAll();
    await inboxWith({ format: formatOf("/type"), webhook }).work(handler, { untilDrained: true }).finished;
    assert.deepEqual(paid.sort(), ["1", "2"]);
  });
