import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { PermanentError, type Consumer, type Message } from "../../src/index.ts";
import { planReplay, replay, replayFile, type ReplayPolicy } from "../../src/replay.ts";
import { feed, placeholder, requestOf, text, type Sent } from "./events.ts";
import { senderRoutes } from "./routes.ts";

const decider = { by: "ann", why: "asked" };
const comment = (time: number): Sent => feed("comment", "add", time);
const kindOf = (message: Message): string => /"(unsupported|text|comment)"/.exec(message.text()!)![1]!;

/** Replays requests of Meta. Resolves with the kinds of the events that ran, and with how many the plan has expected. */
async function replayed(t: TestContext, consumer: Consumer, policy: ReplayPolicy, all: readonly Sent[]) {
  const folder = await mkdtemp(join(tmpdir(), "replay-"));
  t.after(() => rm(folder, { recursive: true }));
  const from = join(folder, "meta.ndjson");
  const bodies = await Promise.all(all.map((sent) => requestOf(sent).text()));
  await writeFile(from, bodies.map((body) => `${JSON.stringify({ headers: {}, body })}\n`).join(""));
  const source = (route: object) => replayFile({ ...route, from } as never);
  const options = { consumer, route: "meta", policy, source };
  const { wouldRun } = await planReplay(options);
  const ran: string[] = [];
  await replay({ ...options, ...decider, handler: (message) => void ran.push(kindOf(message)) }).finished;
  return [ran.sort(), wouldRun];
}

test("a rebuild leaves out what was discarded under a second id, or under the id of its first copy", async (t) => {
  const { open, entries, admin } = await senderRoutes(t);
  function before(message: Message): void {
    if (kindOf(message) !== "unsupported") throw new PermanentError("No.");
  }
  const { consumer, send } = open({ before });
  await send(placeholder("w"), text("w"), comment(1), comment(2));
  for (const { id } of await entries()) await admin.decide("discard", id, decider);
  const policy = { kind: "rebuild", of: consumer.name, consumer: "view", effects: "drop" } as const;
  const all = [placeholder("w"), text("w"), comment(2), comment(1)];
  assert.deepEqual(await replayed(t, consumer, policy, all), [["unsupported"], 1]);
});

test("a correction takes what was applied under a second id, or under the id of its first copy", async (t) => {
  const { open } = await senderRoutes(t);
  await open({ before: () => assert.fail("The handler fails.") }).status(comment(1));
  const { consumer, send } = open();
  const all = [comment(2), comment(3), placeholder("w"), text("w")];
  await send(...all);
  const policy = { kind: "compensate", of: consumer.name, migration: "fix", effects: "drop" } as const;
  assert.deepEqual(await replayed(t, consumer, policy, all), [["comment", "text", "unsupported"], 3]);
});
