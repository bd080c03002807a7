import assert from "node:assert/strict";
import type pg from "pg";
import type { TestServer } from "../../../support/server.ts";
import { drafts, finish, type Case } from "../case.ts";

const maxInHand = 40;

/** A backend outlives the server process until it notices, and may answer meanwhile. The database would then be away twice. */
async function killWhole(server: TestServer, pool: pg.Pool): Promise<void> {
  const { rows } = await pool.query<{ pid: number }>(
    "select pid from pg_stat_activity where backend_type = 'client backend'",
  );
  const killed = server.kill();
  for (const { pid } of rows) {
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // It has ended by itself.
    }
  }
  await killed;
}

export const storeAway: Case = {
  name: "store-away",
  title: "intake rests while the database is away, no attempt is used up, and all is done when it is back",
  needs: { ownServer: true },
  async play(stage) {
    const server = stage.server!;
    await stage.publish(drafts("m", 200, 7));
    const consumer = await stage.start({
      handlerMs: 5,
      run: { maxInHand },
      inbox: { maxBatch: 5 },
      // Otherwise it could finish all 200 before the database is killed.
      pauses: [{ at: "handler", after: 50 }],
    });
    await consumer.paused("handler");
    await killWhole(server, stage.pool);
    consumer.go("handler");
    await consumer.storeIs("away");
    const { acked, delivered } = consumer;
    const ackedBefore = acked.length;
    const away = await consumer.healthIs("store-away");
    // As long as a handler's error would have been tried again a few times.
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    await consumer.healthIs("store-away");
    // What was committed before may be acknowledged late, and a source may have read ahead as much again.
    const late = acked.length - ackedBefore;
    assert.ok(late <= maxInHand, `${late} were acknowledged while the database was away`);
    const unsettled = delivered.length - acked.length;
    assert.ok(unsettled <= 2 * maxInHand, `${unsettled} were taken in while the database was away`);
    assert.ok(away.inHand > 0, "it keeps what it has in hand");

    await server.restart();
    await consumer.storeIs("back");
    const after = drafts("after", 20, 7);
    await stage.publish(after);
    await stage.settled();
    await consumer.healthIs("ok");
    const { rows } = await stage.pool.query<{ n: number }>("select count(*)::int as n from attempt");
    assert.equal(rows[0]!.n, 0, "attempts were used up");
    assert.deepEqual(consumer.store, ["away", "back"], "told once a change");
    await finish(stage, { inOrder: stage.subject.order !== "never" });
  },
};
