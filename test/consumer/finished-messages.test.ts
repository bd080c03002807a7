import assert from "node:assert/strict";
import { test } from "node:test";
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { defineConsumer, type HandlerContext, type Message } from "../../src/index.ts";
import { senders } from "../webhooks/kept-support.ts";
import { quietly, shop } from "./support.ts";

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as (options?: { readonly type: "minor" }) => void;

const oldBytes = (): number =>
  getHeapSpaceStatistics().find(({ space_name }) => space_name === "old_space")!.space_used_size;

/** The parsed payload has a list of this size, and each message refers to its payload. */
const ballastBytes = 80_000;
const ballast = Array.from({ length: ballastBytes / 8 }, () => 0);
/** Enough that V8 replaces the table of each set that has them. */
const atOnce = 16;
const rounds = 10;

test("finished webhooks die in V8's young generation, so a busy service does not fill its heap with them", async (t) => {
  const { options, closing } = await shop(t);
  const bank = {
    webhook: senders.repeats({ secret: "s" }),
    async handler(message: Message, { tx }: HandlerContext) {
      message.json();
      await tx.query("select 1");
    },
  };
  const consumer = closing(defineConsumer({ ...options, routes: { bank } }));
  await consumer.start(quietly);
  let sent = 0;
  async function post(): Promise<void> {
    const id = String(sent++);
    const body = JSON.stringify({ id, key: id, ballast });
    const request = new Request("http://localhost/", { method: "POST", body });
    assert.equal((await consumer.route("bank").fetch(request)).status, 204);
  }
  /** Returns by how much the old generation has grown for each webhook. */
  async function round(): Promise<number> {
    const before = oldBytes();
    await Promise.all(Array.from({ length: atOnce }, post));
    // An object moves when it survives for the second time.
    for (let times = 0; times < 2; times++) collect({ type: "minor" });
    return (oldBytes() - before) / atOnce;
  }
  for (let left = rounds; left > 0; left--) await round();
  // The service's lasting objects are now in the old generation, as they are after a quiet minute.
  collect();
  const growths: number[] = [];
  while (growths.length < rounds) growths.push(await round());
  // A full collection makes one round negative, and a stack frame may still have the last webhook of a round.
  const usual = growths.toSorted((a, b) => a - b)[rounds / 2]!;
  assert.ok(usual < ballastBytes / 4, `The old generation grew by ${usual} bytes for each webhook.`);
});
