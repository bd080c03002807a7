import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test, type TestContext } from "node:test";
import { byType, createAdmin, formats, ndjson } from "../../../src/index.ts";
import { httpReceiver } from "../../../src/webhooks/receiver.ts";
import { testInbox } from "../support.ts";

const events = ["1", "2"].map((id) => JSON.stringify({ id, type: "paid" }));
const formatOf = (typePath?: string) => formats.json({ idPath: "/id", producer: "shop", typePath });

async function setUp(t: TestContext) {
  const { inbox, store } = await testInbox(t);
  const paid: string[] = [];
  const handler = byType({ paid: ({ id }) => (paid.push(id), []) }, { others: "ignore" });
  const decision = { by: "ann", why: "the format has its typePath", expected: events.length };
  const retryAll = () => createAdmin({ store }).decideMany("retry", { consumer: "accounting" }, decision);
  return { inbox, handler, paid, retryAll };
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

for (const who of ["a receiver's worker", "a worker with the option format"])
  test(`${who} finds the type of retried webhooks`, async (t) => {
    const { inbox, handler, paid, retryAll } = await setUp(t);
    const receiver = httpReceiver({ inbox, handler, identity: formatOf() });
    for (const body of events) await receiver(new Request("http://localhost/", { method: "POST", body }));
    await retryAll();
    const format = formatOf("/type");
    const work = who.includes("option")
      ? inbox.work(handler, { format, untilDrained: true })
      : httpReceiver({ inbox, handler, identity: format }).work({ untilDrained: true });
    await work.finished;
    assert.deepEqual(paid.sort(), ["1", "2"]);
  });
