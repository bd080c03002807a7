import { recordRetention } from "../consumer/clean-without-routes.ts";
import { definitionOf, openPartsOf, type Consumer } from "../consumer/define-consumer.ts";
import { isRouteDestination } from "../consumer/own-routes.ts";
import { createCleanup } from "../inbox/maintenance/cleanup.ts";
import { usualPace } from "../inbox/maintenance/effort.ts";
import { ScheduledCall } from "../queue/scheduled-call.ts";
import { onlyValue, query } from "../store/connection.ts";
import { changeRetention } from "../store/retention/move-horizons.ts";
import { mostRounds } from "./retries.ts";
import type { Senders } from "./senders.ts";
import { isSentBy, type UsedConsumers } from "./used-consumers.ts";
import { hurry, watchWaiting, type Tried, type WaitingRow } from "./waiting-rows.ts";

/** After so many steps in which only an outage goes on, each step is as long as all of them together. Three days then take 20 steps. */
const exactSteps = 10;
/** After so many attempts or `retryIn`, the waits of a message or an effect count as an outage. */
const exactTries = 100;
/** Two readings of one due time differ by the real time between them. */
const toleranceMs = 100;

/** Before that, nothing is old enough, and a cleanup would take most of a step's time. */
const shortestWindowSql = `
select least(min(window_ms), (select min(history_ms) from inbox.declared_route), 7 * 86400000)::float8 from inbox.retention`;

/** The cleanup sets horizons by the database's clock, but messages have the kit's time. */
const horizonsSql = `
update inbox.retention
   set horizon = greatest(horizon, deleted_to + ($1::float8 + least(${usualPace.skewMs}, window_ms / 2)) * interval '1 ms')`;

const isInOutage = (one: Tried): boolean => one.isInOutage || one.attempts + one.freeTries > exactTries;
const soonest = (all: readonly { dueInMs: number }[]): number =>
  all.reduce((ms, one) => Math.min(ms, one.dueInMs), Infinity);

/** Differs if a round has changed anything, or if something has fallen due meanwhile. */
const stateOf = (rows: readonly WaitingRow[]): string =>
  rows.map((row) => [row.id, row.state, row.attempts, row.state !== "put-off" && row.dueInMs <= 0]).join();

/** See `TestKit.advance`. */
export async function advance({ used, held }: Senders, ms: number, sender?: Consumer): Promise<void> {
  // A copy of its own keeps the destinations open, while the kit's consumers close at each step.
  await using copy = sender && used.check(sender).with({});
  const relay = copy && (await (await openPartsOf(copy)).createRelay({ longestInHandMs: 0 }));
  const destinations = sender && definitionOf(sender).destinations;
  const readAll = watchWaiting(() => used.stores());
  const read = async (): Promise<WaitingRow[]> =>
    (await readAll()).filter((row) => row.destination === undefined || isSentBy(sender, row));
  let hasEnded = true;

  /**
   * Does what is due, and whatever follows from it at once. Messages go first, because a handler may cancel an effect. `exactMs`: until
   * the next delay, lifetime or counted retry ends. `otherMs`: until the next try in an outage, or the next turn of a rate limit.
   */
  async function runDue(): Promise<{ successes: number; exactMs: number; otherMs: number }> {
    for (let round = 0, successes = 0, rows = await read(); round < mostRounds; round++) {
      const call = new ScheduledCall({ timeLimitMs: Infinity, everyMs: undefined, lookEveryMs: 1 });
      const before = stateOf(rows);
      const settled = await held.repeat("due");
      // The end of an earlier message does not wake a put-off one at every isolation level.
      const due = rows.filter((row) => (row.state === "put-off" ? hasEnded : row.dueInMs <= 0));
      await hurry(due.filter(({ state }) => state === "put-off"));
      const ends = await Promise.all(
        (await used.routesOf(due)).map((route) => route.work({ call }).finished),
      );
      // A message from a route destination waits only for stored ones.
      if (due.some(({ destination = "" }) => isRouteDestination(destinations?.[destination])))
        await held.store();
      if (due.some(({ destination }) => destination !== undefined)) await relay?.start({ call });
      successes += ends.reduce((sum, end) => sum + end.outcomes.applied, settled + call.attempts.sent);
      rows = await read();
      hasEnded =
        settled > 0 || !new Set(due.map(({ id }) => id)).isSubsetOf(new Set(rows.map(({ id }) => id)));
      if (settled > 0 || stateOf(rows) !== before) continue;
      // An effect that is still due waits for a pause or a rate limit. The relay knows when those end.
      const later = rows.filter(
        (row) => row.state === "scheduled" && (row.dueInMs > 0 || (!row.destination && isInOutage(row))),
      );
      const { exact = [], other = [] } = Object.groupBy([...later, ...held.firsts()], (one) =>
        isInOutage(one) ? "other" : "exact",
      );
      const expiries = rows.flatMap(({ expiresInMs: dueInMs = 0 }) => (dueInMs > 0 ? [{ dueInMs }] : []));
      const otherMs = Math.min(soonest(other), call.effects.dueInMs ?? Infinity);
      return { successes, exactMs: soonest([...exact, ...expiries]), otherMs };
    }
    throw new Error(
      `advance gave up: handlers have requested more work without a delay ${mostRounds} times in a row. Compute notBefore from message.time, because Date.now() does not move.`,
    );
  }

  let outage = { steps: 0, ms: 0 };
  for (let left = ms, next = await runDue(); left > 0;) {
    if (next.otherMs + toleranceMs >= next.exactMs) outage = { steps: 0, ms: 0 };
    const otherMs = Math.max(next.otherMs, outage.steps < exactSteps ? 0 : outage.ms);
    const stepMs = Math.min(left, Math.max(1, Math.ceil(Math.min(next.exactMs, otherMs))));
    await used.clock.move(await used.stores(), stepMs);
    left -= stepMs;
    // What a process remembers has times that cannot be moved. The consumers read it from PostgreSQL again.
    await used.stop();
    await clean(used);
    next = await runDue();
    if (stepMs < otherMs) continue;
    outage = next.successes > 0 ? { steps: 0, ms: 0 } : { steps: outage.steps + 1, ms: outage.ms + stepMs };
  }
}

async function clean(used: UsedConsumers): Promise<void> {
  const served = await used.served();
  for (const { parts, store } of served) await recordRetention(parts, store);
  for (const { parts, store } of served) {
    if (used.clock.aheadMs < (await onlyValue<number>(query(store, shortestWindowSql)))) continue;
    const cleanup = createCleanup({ store, log: parts.log }, { ...usualPace, busyPercent: 100 });
    if ((await cleanup.once({ notWithinMs: usualPace.everyMs }))[0]!.ended === "done")
      await changeRetention(store, (tx) => tx.rows(horizonsSql, [used.clock.aheadMs]));
  }
}
