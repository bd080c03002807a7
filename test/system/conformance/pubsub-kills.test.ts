// PUBSUB_KILLS=200 npm test -- pubsub-kills
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { testRandom } from "../../support/seed.ts";
import { forms, type Point } from "../crash/plan.ts";
import { createFeed, drafts, finish } from "./case.ts";
import { openStage } from "./stage.ts";
import { subject } from "./subjects/pubsub-ordered.ts";

const kills = Number(process.env["PUBSUB_KILLS"] ?? 8);
const atOnce = 4;
const points: readonly Point[] = ["handler", "handled", "commit sent", "committed", "outcome", "settled"];

test(
  `pubsub: ${kills} kills lose nothing, double nothing and keep each key in order`,
  { timeout: 120_000 + kills * 10_000 },
  async (t) => {
    const stage = await openStage(t, subject, t, { name: `kills-${randomUUID()}` });
    if (stage === undefined) return;
    const random = testRandom();
    const feed = createFeed(stage, 200, async (round) => {
      const more = drafts(`${round}-`, 40, 40);
      await stage.publish(more);
      await stage.publishAgain(more.slice(0, 4).map(({ id }) => id!));
    });
    for (let killed = 0; killed < kills; killed += atOnce) {
      // A consumer may take the messages of others with it when it dies, so new ones keep coming until all have died.
      const dying = Array.from({ length: Math.min(atOnce, kills - killed) }, async (_, i) => {
        const consumer = await stage.start({
          form: random.pick(forms),
          die: { at: points[(killed + i) % points.length]!, after: random.whole(1, 8) },
          inbox: { lanes: 2, maxBatch: 5 },
        });
        await consumer.killed();
      });
      await feed.until(Promise.all(dying));
    }
    await stage.start();
    const { applied, lost, doubled, disordered } = await finish(stage, { inOrder: true });
    t.diagnostic(
      `kills ${kills}, applied ${applied}, lost ${lost.length}, doubled ${doubled.length}, out of order ${disordered.length}`,
    );
  },
);
