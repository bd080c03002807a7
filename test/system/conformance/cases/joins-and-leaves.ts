import { createFeed, drafts, finish, type Case } from "../case.ts";

const keys = 24;
const plan = { handlerMs: 20, run: { maxInHand: 10 }, inbox: { maxBatch: 2 } };

export const joinsAndLeaves: Case = {
  name: "joins-and-leaves",
  title:
    "applies every message once while two and three consumers join, die and stop in the middle of their work",
  async play(stage) {
    const feed = createFeed(stage, 10 * keys, (round) => stage.publish(drafts(`${round}-`, keys, keys)));
    const a = await stage.start(plan);
    await feed.until(a.receives(1));
    const b = await stage.start({ ...plan, form: "statements" });
    await feed.until(b.receives(1));
    const c = await stage.start({ ...plan, form: "batch" });
    await feed.until(c.receives(1));
    await b.kill();
    const d = await stage.start(plan);
    await feed.until(d.receives(1));
    await a.stop();
    await feed.more();
    await c.kill();
    await finish(stage, { inOrder: stage.subject.order === "always" });
  },
};
