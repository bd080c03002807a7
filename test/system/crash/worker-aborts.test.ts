import assert from "node:assert/strict";
import { test } from "node:test";
import type { Plan } from "./plan.ts";
import { crashTest } from "./support.ts";
import { accept, nobodySeemsAlive, run } from "./workers.ts";

/** What the last process knew when it died, and what the poison's slot says. */
const lastDeath = `
select w.careful, cardinality(w.suspects) as marked, w.suspected, (select count(*)::int from applied) as applied,
       (select json_build_object('isLost', p.position = any (s.lost), 'isInHand', p.position = any (s.in_hand), 'position', p.position,
                                 'suspectTo', s.suspect_to, 'takenTo', s.taken_to, 'isLeased', s.leased_until is not null)
          from waiting p join slot s using (queue, slot) where p.message_id = 'poison') as slot
  from worker w where w.source = '' order by w.lease_until desc limit 1`;

for (const mode of ["work", "inline"] as const) {
  test(`abort() on one message of 1,000, ${mode}: 999 effects, one is crashed, and few processes die`, async (t) => {
    const test = await crashTest(t, { prefetch: 1_000 });
    const bodies = Array.from({ length: 1_000 }, (_, i) => ({
      id: i === 500 ? "poison" : `m${i}`,
      // Nothing of the poison's key comes behind it.
      key: i === 500 ? "poison" : `k${i % 50}`,
      amount: 1,
    }));
    if (mode === "work") await accept(test, bodies);
    else test.publish(bodies);
    const plan: Partial<Plan> = {
      mode,
      run,
      poison: { id: "poison", by: "abort" },
      inbox: { lanes: 4, maxCrashes: 2 },
    };
    const deaths: unknown[] = [];
    const done = test.until(
      "(select count(*) from applied) >= 999 and exists (select from quarantine) and not exists (select from pending)",
    );
    done.catch(() => undefined);
    for (let over = false; !over;) {
      const died = test
        .start(plan)
        .killed()
        .then(() => "died");
      died.catch(() => undefined);
      over = (await Promise.race([done.then(() => "done"), died])) === "done";
      if (over) break;
      deaths.push((await test.pool.query(lastDeath)).rows[0]);
      // Two before there is care, one in a group of 20, and two alone.
      assert.ok(deaths.length <= 5, JSON.stringify(deaths, null, 1));
      await test.until(nobodySeemsAlive);
    }
    assert.deepEqual(await test.quarantined(), ["poison: crashed, 2, 1"]);
    const effects = await test.effects();
    assert.equal(Object.keys(effects).length, 999);
    assert.ok(Object.values(effects).every((times) => times === 1));
    assert.deepEqual(await test.attempts(), {});
  });
}
