import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import {
  defineConsumer,
  formats,
  ignored,
  sent,
  type HandlerContext,
  type Message,
} from "../../src/index.ts";
import { replay, replayFile } from "../../src/replay.ts";
import { github } from "../../src/senders.ts";
import { message, shop } from "./support.ts";
import { resultOf } from "../support/failed-call.ts";

/** A route whose handler books each message, and then ignores it unless its team exists. */
async function withTeams(t: TestContext, more: object = {}) {
  const place = await shop(t);
  const teams = new Set<string>();
  const left: string[] = [];
  async function handler({ id }: Message, { tx, outbox, afterCommit }: HandlerContext) {
    await tx.query("insert into booking (entry) values ($1)", [id]);
    outbox.send({ destination: "mail", id, json: {} });
    afterCommit(() => left.push(`job ${id}`));
    return teams.has(id) ? undefined : ignored("no such team");
  }
  const consumer = place.closing(
    defineConsumer({
      ...place.options,
      routes: { events: { handler, ...more } },
      destinations: { mail: ({ id }) => (left.push(`mail ${id}`), sent()) },
    }),
  );
  const runDue = () => consumer.runDue({ timeLimitMs: 120_000 });
  return { ...place, teams, left, runDue, consumer, route: consumer.route("events") };
}

test("a webhook that its handler ignores leaves nothing behind, and a resend is applied once", async (t) => {
  const { route, teams, left, runDue, bookings, logged } = await withTeams(t, {
    webhook: github({ verify: false }),
  });
  const headers = { "content-type": "application/json", "x-github-delivery": "a", "x-github-event": "push" };
  const post = async () =>
    (await route.fetch(new Request("http://localhost/", { method: "POST", headers, body: "{}" }))).status;
  assert.deepEqual([await post(), await post(), await bookings()], [204, 204, []]);
  assert.match(logged.join(), /ignored message "a": no such team/);
  teams.add("a");
  assert.deepEqual([await post(), await post(), await bookings()], [204, 204, ["a"]]);
  await runDue();
  assert.deepEqual(left, ["job a", "mail a"]);
});

for (const transactions of ["own", "shared"])
  test(`a stored message that its handler ignores frees its id and its key, with ${transactions} transactions`, async (t) => {
    const { route, teams, runDue, bookings } = await withTeams(t, { transactions });
    teams.add("a").add("c");
    for (const id of "abc") await route.accept(message(id, "team"));
    await runDue();
    assert.deepEqual(await bookings(), ["a", "c"]);
    teams.add("b");
    assert.equal((await route.process(message("b", "team"))).outcome, "applied");
    assert.deepEqual(await bookings(), ["a", "c", "b"]);
  });

test("a handler that calls ignored and does not return it fails", async (t) => {
  const { route } = await withTeams(t, { handler: () => void ignored("no such team") });
  assert.match(String((await route.process(message("a")).catch(resultOf)).error), /return ignored\(…\)/);
});

test("a replay does not count an ignored message as applied", async (t) => {
  const { consumer, teams } = await withTeams(t, {
    format: formats.json({ producer: "shop", idPath: "/id" }),
  });
  const directory = mkdtempSync(join(tmpdir(), "inbox-ignored-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const from = join(directory, "events.ndjson");
  writeFileSync(from, '{"id":"a"}\n{"id":"b"}\n');
  teams.add("a");
  const policy = { kind: "rebuild", of: "shop-before", consumer: "shop", effects: "drop" } as const;
  const source = (route: object) => replayFile({ ...route, from } as never);
  const { counts } = await replay({ consumer, route: "events", policy, source, by: "ann", why: "new" })
    .finished;
  assert.deepEqual([counts.deliveries, counts.applied, counts.ignored], [2, 1, 1]);
});
