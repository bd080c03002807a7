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
/** The database's clock runs on during a round. After so much real time, the round begins no more work, and the kit takes that time back. */
const roundMs = 200;

/** Before that, nothing is old enough, and a cleanup would take most of a step's time. */
const shortestWindowSql = `
select least(min(window_ms), (select min(history_ms) from inbox.declared_route), 7 * 86400000)::float8 from inbox.retention`;

/** The cleanup sets horizons by the database's clock, but messages have the kit's time. */
const horizonsSql = `
update inbox.retention
   set horizon = greatest(horizon, deleted_to + ($1::float8 + least(${usualPace.skewMs}, window_ms / 2)) * interval '1 ms')`;

const isInOutage = (one: Tried): boolean => one.isInOutage || one.attempts + one.freeTries > exactTries;
const soonest = (all: readonly number[]): number => all.reduce((a, b) => Math.min(a, b), Infinity);

/** The end of an earlier message does not wake a put-off one at every isolation level, so each round tries it. */
const isDue = (row: WaitingRow): boolean => row.state === "put-off" || row.dueInMs <= 0;
/** Differs if a round has changed anything. */
const stateOf = (rows: readonly WaitingRow[]): string =>
  rows.map((row) => [row.id, row.state, row.attempts, isDue(row)]).join();

/** See `TestKit.advance`. */
export async function advance({ used, held }: Senders, ms: number, sender?: Consumer): Promise<void> {
  // A copy of its own keeps the destinations open, while the kit's consumers close at each step.
  await using copy = sender && used.check(sender).with({});
  const relay = copy && (await (await openPartsOf(copy)).createRelay({ longestInHandMs: 0 }));
  const destinations = sender && definitionOf(sender).destinations;
  const readAll = watchWaiting(used);
  const read = async (): Promise<WaitingRow[]> =>
    (await readAll()).filter((row) => row.destination === undefined || isSentBy(sender, row));
  let nextTickAt = Infinity;
  /** Stores the ticks that are due, and then reads what waits. */
  async function readWithTicks(): Promise<WaitingRow[]> {
    nextTickAt = Infinity;
    for (const schedules of await used.schedules())
      nextTickAt = Math.min(nextTickAt, (await schedules.store(undefined, used.clock.now())).nextAt);
    return read();
  }
  const move = async (byMs = 0): Promise<void> => used.clock.move(await used.stores(), byMs);
  const lagMs = (): number => performance.now() - used.clock.stop!.since;

  /**
   * Does what is due, and whatever follows from it at once. Messages go first, because a handler may cancel an effect. `exactMs`: until
   * the next tick is due, or the next delay or counted retry ends. `otherMs`, or at most `lastMs`: until the next try in an outage, or the next turn of a rate limit.
   */
  async function runDue(): Promise<Record<"successes" | "exactMs" | "otherMs" | "lastMs", number>> {
    for (const schedules of await used.schedules()) await schedules.declare(used.clock.now());
    for (let round = 0, successes = 0, rows = await readWithTicks(); round < mostRounds;) {
      const call = new ScheduledCall({ timeLimitMs: 86_400_000, everyMs: undefined, lookEveryMs: 1 });
      for (const one of [call.messages, call.effects]) one.isUsedUp = () => one.wasUsed && lagMs() > roundMs;
      const before = stateOf(rows);
      const settled = await held.repeat("due");
      const due = rows.filter(isDue);
      await hurry(due.filter(({ state }) => state === "put-off"));
      const ends = await Promise.all(
        (await used.routesOf(due)).map((route) => route.work({ call }).finished),
      );
      // A message from a route destination waits only for stored ones.
      if (due.some(({ destination = "" }) => isRouteDestination(destinations?.[destination])))
        await held.store();
      if (lagMs() > roundMs) await move();
      if (due.some(({ destination }) => destination !== undefined)) await relay?.start({ call });
      successes += ends.reduce((sum, end) => sum + end.outcomes.applied, settled + call.attempts.sent);
      const turnMs = (call.effects.dueInMs ?? Infinity) + lagMs();
      if (due.length + settled > 0) await move();
      rows = await readWithTicks();
      if (rows.filter(isDue).length >= due.length) round++;
      if (settled > 0 || stateOf(rows) !== before) continue;
      // An effect that is still due waits for a pause or a rate limit. The relay knows when those end.
      const later = rows.filter(
        (row) => row.state === "scheduled" && (row.dueInMs > 0 || (!row.destination && isInOutage(row))),
      );
      const all = [...later, ...held.firsts()];
      const tickMs = nextTickAt - used.clock.now();
      const exactMs = soonest([tickMs, ...all.map((one) => (isInOutage(one) ? Infinity : one.dueInMs))]);
      const otherMs = soonest([turnMs, ...all.filter(isInOutage).map((one) => one.dueInMs)]);
      return { successes, exactMs, otherMs, lastMs: soonest(rows.map((row) => row.lastTryInMs)) };
    }
    throw new Error(
      `advance gave up: handlers have requested more work without a delay ${mostRounds} times in a row. Compute notBefore from message.time, because Date.now() does not move.`,
    );
  }

  await move();
  let outage = { steps: 0, ms: 0 };
  for (let left = ms, next = await runDue(); left > 0;) {
    if (next.otherMs >= next.exactMs) outage = { steps: 0, ms: 0 };
    const otherMs = Math.max(next.otherMs, outage.steps < exactSteps ? 0 : Math.min(outage.ms, next.lastMs));
    const stepMs = Math.min(left, Math.max(1, Math.ceil(Math.min(next.exactMs, otherMs))));
    // What a process remembers has times that cannot be moved. The consumers read it from PostgreSQL again.
    await used.stop();
    await move(stepMs);
    left -= stepMs;
    await clean(used);
    if (stepMs < Math.min(next.exactMs, next.otherMs)) break;
    next = await runDue();
    if (stepMs < otherMs) continue;
    outage = next.successes > 0 ? { steps: 0, ms: 0 } : { steps: outage.steps + 1, ms: outage.ms + stepMs };
  }
  await move();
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
