import { recallSpared } from "../../../src/store/queue/spared.ts";
import { refused, sent } from "../../../src/relay/answer.ts";
import { testOutbox } from "../../support/outbox.ts";
import { cleanupOf, fastPace } from "../../operate/retention/cleanup-case.ts";
import { effect, startRelay } from "../../relay/support.ts";
import { until } from "../../support/wait.ts";
import { payment, type Operations } from "../citus/message-operations.ts";
import { busy } from "./fill.ts";

const some = Array.from({ length: 20 }, (_, n) => `some ${n}`);

/** The work on the queues that `fill` fills. Each operation ends after a few messages. */
export const burstOperations: Operations = {
  "apply stored messages, of which some fail": async ({ inboxWith, store }) => {
    const inbox = inboxWith({ consumer: busy, route: busy, transactions: "own" });
    await inbox.process(payment("direct", { key: "k" }), () => undefined);
    // The second round finds the retries of the first.
    for (const round of [1, 2]) {
      await inbox.accept(some.map((id) => payment(`${id} ${round}`, { key: id })));
      let calls = 0;
      const run = inbox.work(() => {
        if (++calls % 5 === 0) throw new Error("not now");
      });
      await until(() => calls >= some.length);
      await run.stop();
    }
    await recallSpared(store, busy, { source: busy, most: 3 });
  },
  "send effects, of which some fail": async ({ t, store, inTransaction }) => {
    const effects = some.map((id) => effect(id, { destination: busy, key: id }));
    await inTransaction((tx) => testOutbox({ store, producer: "orders" }).sendAll(tx, effects));
    let calls = 0;
    const deliver = () => {
      if (++calls % 7 === 0) throw new Error("not now");
      return calls % 5 === 0 ? refused("no") : sent();
    };
    const relay = await startRelay(t, { store }, { [busy]: deliver });
    await until(() => calls >= some.length);
    await relay.stop();
  },
  "delete a few old rows": async ({ store, pool, admin }) => {
    for (const of of [{ consumer: "accounting" }, "effects"] as const)
      await admin.setWindow(of, 1_800_000, { by: "ann", why: "a test" });
    const old = "now() - interval '1 hour'";
    await pool.query(`
      delete from source;
      delete from retention where consumer not in ('accounting', '>');
      insert into source (consumer, source, since, caught_up_at, advanced_at, every_ms)
      values ('accounting', '', now() - interval '9 days', now(), now(), 600000);
      update message set processed_at = ${old} where consumer = 'accounting' and processed_at is not null;
      update effect set requested_at = ${old} where fingerprint <> '';
      update attempt set at = ${old} where queue in ('accounting', '>mail');
      update quarantine set decided_at = ${old} where decided_at is not null`);
    // On a busy machine, the usual pace would make thousands of small parts.
    await cleanupOf(store, { ...fastPace, partMs: 60_000 }).once();
  },
};
