import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin } from "../../src/operate/admin.ts";
import { effectResults } from "../../src/operate/effect-results.ts";
import { again, sent, type Answer } from "../../src/relay/answer.ts";
import type { Destination } from "../../src/relay/destination.ts";
import type { Effect } from "../../src/relay/effect.ts";
import { postponed } from "../../src/relay/verdict.ts";
import { testOutbox, type TestOutbox } from "../outbox/support.ts";
import { keepLog } from "../support/log.ts";
import { effect, gate, openDestination, settleEffects, startRelay, takeEffects, until } from "./support.ts";

const hourMs = 3_600_000;

const outcomesOf = async ({ store }: TestOutbox, ids: readonly string[]): Promise<readonly string[]> => {
  const names = ids.map((id) => ({ destination: "there", producer: "orders", id }));
  return (await effectResults(store, names)).map(({ outcome }) => outcome);
};

const haveLifetimesEnded = async ({ pool }: TestOutbox): Promise<boolean> =>
  (await pool.query("select from waiting where expires_at > clock_timestamp()")).rowCount === 0;

test("an effect whose lifetime ends in the relay's hand is not sent", async (t) => {
  const place = await testOutbox(t);
  const seen: string[] = [];
  await startRelay(t, place, {
    there: async ({ id }: Effect) => {
      seen.push(id);
      await until(() => haveLifetimesEnded(place));
      return sent();
    },
  });
  await place.commit((client) =>
    place.outbox.sendAll(client, [
      effect("slow", { key: "k" }),
      effect("late", { key: "k", lifetimeMs: 1_000 }),
    ]),
  );
  await until(place.waiting, (waiting) => waiting.length === 0);
  assert.deepEqual(seen, ["slow"]);
  assert.deepEqual(await outcomesOf(place, ["late"]), ["expired"]);
});

test("an effect whose lifetime ends in the relay's hand does not hold up its key, even while another key of its slot hangs", async (t) => {
  const place = await testOutbox(t);
  const { rows } = await place.pool.query<{ key: string }>(
    "select n::text as key from generate_series(1, 2000) n where slot_of(n::text, null) = slot_of('k', null) limit 1",
  );
  const seen: string[] = [];
  const hang = gate();
  async function deliver({ id }: Effect): Promise<Answer> {
    seen.push(id);
    await (id === "neighbour" ? hang.opened : until(() => haveLifetimesEnded(place)));
    return sent();
  }
  await startRelay(t, place, { there: { deliver, timeoutMs: hourMs } });
  await place.commit((client) =>
    place.outbox.sendAll(client, [
      effect("neighbour", { key: rows[0]!.key }),
      effect("slow", { key: "k" }),
      effect("late", { key: "k", lifetimeMs: 1_000 }),
      effect("next", { key: "k" }),
    ]),
  );
  await until(() => seen.includes("next")).finally(hang.open);
  assert.deepEqual(seen.toSorted(), ["neighbour", "next", "slow"]);
});

test("an effect that expires after a failed attempt of an earlier release is not logged as unsent", async (t) => {
  const place = await testOutbox(t);
  const { logger, logged } = keepLog();
  await place.commit((client) => place.outbox.send(client, effect("charge")));
  await place.pool.query(`
    insert into attempt (position, digest, queue, outcome, tenant, producer, message_id, code)
    select position, digest, queue, 'failed', tenant, producer, message_id, 'destination-failed' from waiting;
    update waiting set expires_at = now()`);
  await startRelay(t, place, { there: () => sent() }, { logger });
  await until(async () => logged.some((line) => line.includes("has expired")));
  assert.match(logged.join("\n"), /has expired\. An earlier attempt may have arrived/);
});

test("an effect that expires after a timeout, or after its relay died, may have arrived", async (t) => {
  const place = await testOutbox(t);
  const { logger, logged } = keepLog();
  await openDestination(place.store);
  await place.commit((client) => place.outbox.send(client, effect("died", { key: "a" })));
  await takeEffects(place.store);
  await place.pool.query(
    "update slot set leased_until = now() - interval '1 second' where leased_until is not null",
  );
  await place.pool.query("update waiting set expires_at = now()");
  await place.commit((client) => place.outbox.sendAll(client, [effect("unclear"), effect("failed")]));
  const there = ({ id }: Effect) => again("no", { ambiguous: id === "unclear", afterMs: hourMs });
  await startRelay(t, place, { there }, { logger });
  await until(place.attempts, (attempts) => attempts.length === 4);
  await place.pool.query("update waiting set expires_at = now()");
  await createAdmin({ store: place.store }).retryNow({ destination: "there" });
  await until(place.waiting, (waiting) => waiting.length === 0);
  assert.deepEqual(await outcomesOf(place, ["died", "unclear", "failed"]), [
    "ambiguous",
    "ambiguous",
    "expired",
  ]);
  const stateOf = async (id: string): Promise<string> =>
    (await createAdmin({ store: place.store }).explain({ destination: "there", producer: "orders", id }))[0]!
      .state;
  assert.deepEqual([await stateOf("died"), await stateOf("failed")], ["ambiguous", "expired"]);
  assert.ok(logged.some((line) => /^error: .*has expired\. An earlier attempt may have arrived/.test(line)));
  assert.ok(logged.some((line) => /^warn: .*"failed".*has expired\. It was not sent/.test(line)));
});

test("an effect whose relay died may have arrived, also after a plain failure and later effects", async (t) => {
  const place = await testOutbox(t);
  await openDestination(place.store);
  await place.commit((client) => place.outbox.send(client, effect("died")));
  await takeEffects(place.store);
  await place.pool.query(
    "update slot set leased_until = now() - interval '1 second' where leased_until is not null",
  );
  const there = ({ id }: Effect) => (id === "died" ? again("busy", { afterMs: hourMs }) : sent());
  await startRelay(t, place, { there });
  await until(place.attempts, (attempts) => attempts.length === 2);
  const others = Array.from({ length: 400 }, (_, i) => effect(`other-${i}`));
  await place.commit((client) => place.outbox.sendAll(client, others));
  await until(place.attempts, (attempts) => attempts.length === 402);
  assert.equal((await place.pool.query("select from slot where suspect_to is not null")).rowCount, 0);
  await place.pool.query("update waiting set expires_at = now()");
  await createAdmin({ store: place.store }).retryNow({ destination: "there" });
  await until(place.waiting, (waiting) => waiting.length === 0);
  assert.deepEqual(await outcomesOf(place, ["died"]), ["ambiguous"]);
});

test("after retry.maxElapsedMs an effect is not sent again until someone decides", async (t) => {
  const place = await testOutbox(t);
  const admin = createAdmin({ store: place.store });
  let calls = 0;
  const there: Destination = {
    retry: { maxElapsedMs: 23 * hourMs },
    async deliver() {
      const afterMs = ++calls === 1 ? hourMs : 0;
      return calls < 3 ? again("timeout", { fault: "destination", ambiguous: true, afterMs }) : sent();
    },
  };
  await startRelay(t, place, { there });
  await place.commit((client) => place.outbox.send(client, effect("charge")));
  await until(place.attempts, (attempts) => attempts.length === 1);
  await place.pool.query("update attempt set at = at - interval '1 day'");
  await admin.retryNow({ destination: "there" });
  const [entry] = await until(
    () => admin.listQuarantine(),
    (rows) => rows.length === 1,
  );
  assert.equal(calls, 1);
  assert.match(entry!.error, /retry\.maxElapsedMs/);
  await admin.decide("retry", entry!.id, { by: "ann", why: "it did not arrive", notArrived: true });
  await until(place.attempts, (attempts) => attempts.includes("charge: sent"));
});

test("a relay's death counts as the first attempt, even if the next relay only puts the effect off", async (t) => {
  const place = await testOutbox(t);
  await openDestination(place.store);
  await place.commit((client) => place.outbox.send(client, effect("died")));
  await takeEffects(place.store);
  await place.pool.query(`update waiting set stored_at = stored_at - interval '1 day';
                          update slot set taken_at = taken_at - interval '1 day'`);
  await place.pool.query(
    "update slot set leased_until = now() - interval '1 second' where leased_until is not null",
  );
  const [suspect] = await takeEffects(place.store);
  await settleEffects(place.store, [postponed(suspect!, 0)], [suspect!.lease]);
  await place.pool.query("update slot set suspect_to = null");
  assert.deepEqual(await place.attempts(), ["died: ambiguous"]);
  const there: Destination = { retry: { maxElapsedMs: 23 * hourMs }, deliver: async () => sent() };
  await startRelay(t, place, { there });
  await until(place.attempts, (attempts) => attempts.length === 2);
  const [entry] = await createAdmin({ store: place.store }).listQuarantine();
  assert.match(entry!.error, /retry\.maxElapsedMs/);
});
