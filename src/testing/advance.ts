import { recordRetention } from "../consumer/clean-without-routes.ts";
import { openPartsOf, type Consumer } from "../consumer/define-consumer.ts";
import { createCleanup } from "../inbox/maintenance/cleanup.ts";
import { usualPace } from "../inbox/maintenance/effort.ts";
import { ScheduledCall } from "../queue/scheduled-call.ts";
import type { Relay } from "../relay/create-relay.ts";
import type { HeldDeliveries } from "./held-deliveries.ts";
import { isSentBy, type UsedConsumers } from "./used-consumers.ts";
import { hurry, isEffect, watchWaiting, type Tried, type WaitingRow } from "./waiting-rows.ts";

/** After so many steps in which only an outage goes on, each step is as long as all of them together. Three days then take 20 steps. */
const exactSteps = 10;
/** After so many attempts or `retryIn`, the waits of a message or an effect count as an outage. */
const exactTries = 100;
/** More rounds than this at one moment are taken for a loop. */
export const mostRounds = 500;

const isInOutage = (one: Tried): boolean => one.isInOutage || one.attempts + one.freeTries > exactTries;

const soonest = (times: readonly number[]): number => times.reduce((a, b) => Math.min(a, b), Infinity);

/** Differs if a round has changed anything, or if something has fallen due meanwhile. */
const stateOf = (rows: readonly WaitingRow[]): string =>
  rows
    .map((row) => `${row.id} ${row.state} ${row.attempts} ${row.state !== "put-off" && row.dueInMs <= 0}`)
    .join();

/** What has happened at one moment, and the milliseconds until the next. */
interface Moment {
  readonly hasSucceeded: boolean;
  /** Until the next delay, lifetime or counted retry ends. */
  readonly exactMs: number;
  /** Until the next try in an outage, or the next turn of a rate limit. */
  readonly otherMs: number;
}

interface Parts {
  readonly used: UsedConsumers;
  readonly held: HeldDeliveries;
  readonly sender: Consumer | undefined;
}

/** See `TestKit.advance`. */
export async function advance(parts: Parts, ms: number): Promise<void> {
  const { used, sender } = parts;
  // A copy of its own keeps the destinations open, while the kit's consumers close at each step.
  await using copy = sender && used.check(sender).with({});
  const relay = copy && (await (await openPartsOf(copy)).createRelay({ longestInHandMs: 0 }));
  const all = watchWaiting(() => used.stores());
  const read = async (): Promise<WaitingRow[]> =>
    (await all()).filter((row) => !isEffect(row) || isSentBy(sender, row));
  let next = await runDue(parts, read, relay);
  let outage = { steps: 0, ms: 0 };
  for (let left = ms; left > 0;) {
    if (next.otherMs >= next.exactMs) outage = { steps: 0, ms: 0 };
    const otherMs = Math.max(next.otherMs, outage.steps < exactSteps ? 1 : outage.ms);
    const stepMs = Math.min(left, Math.max(1, Math.ceil(Math.min(next.exactMs, otherMs))));
    await used.clock.move(await used.stores(), stepMs);
    // What a process remembers has times that cannot be moved. The consumers read it from PostgreSQL again.
    await used.stop();
    left -= stepMs;
    await clean(used);
    next = await runDue(parts, read, relay);
    if (stepMs < otherMs) continue;
    outage = next.hasSucceeded ? { steps: 0, ms: 0 } : { steps: outage.steps + 1, ms: outage.ms + stepMs };
  }
}

async function clean(used: UsedConsumers): Promise<void> {
  const pace = { ...usualPace, busyPercent: 100 };
  for (const { parts, store } of await used.served()) await recordRetention(parts, store);
  for (const { parts, store } of await used.served()) {
    const [messages] = await createCleanup({ store, log: parts.log }, pace).once({
      notWithinMs: pace.everyMs,
    });
    if (messages!.ended === "done") await used.clock.followWithHorizons(store);
  }
}

/** Does what is due now, and whatever follows from it at once. Messages go first, because a handler may cancel an effect. */
async function runDue(
  { used, held }: Parts,
  read: () => Promise<WaitingRow[]>,
  relay?: Relay,
): Promise<Moment> {
  let rows = await read();
  let hasSucceeded = false;
  for (let round = 0; round < mostRounds; round++) {
    const call = new ScheduledCall({ timeLimitMs: Infinity, everyMs: undefined });
    const [before, heldBefore] = [stateOf(rows), held.firsts().length];
    await held.repeat("due");
    // The end of an earlier message does not wake them at every isolation level.
    const woken = round > 0 ? rows.filter(({ state }) => state === "put-off") : [];
    await hurry(woken);
    const due = rows.filter((row) => row.dueInMs <= 0 && (row.state !== "behind" || round > 0));
    const routes = await used.routesOf([...woken, ...due]);
    const ends = await Promise.all(routes.map((route) => route.work({ call }).finished));
    if (rows.some(isEffect)) await relay?.start({ call });
    const hasRepeated = held.firsts().length < heldBefore;
    hasSucceeded ||=
      hasRepeated || call.attempts.sent > 0 || ends.some(({ outcomes }) => outcomes.applied > 0);
    rows = await read();
    if (hasRepeated || stateOf(rows) !== before) continue;
    // A row that is still due has just failed again, or waits for a pause or a rate limit.
    const timed = rows.filter((row) => row.state === "scheduled" && (row.dueInMs > 0 || isInOutage(row)));
    const waits = [...timed.filter((row) => !isEffect(row) || !isInOutage(row)), ...held.firsts()];
    const expiries = rows.flatMap(({ expiresInMs = 0 }) => (expiresInMs > 0 ? [expiresInMs] : []));
    const { exact = [], other = [] } = Object.groupBy(waits, (one) => (isInOutage(one) ? "other" : "exact"));
    return {
      hasSucceeded,
      exactMs: soonest([...exact.map(({ dueInMs }) => dueInMs), ...expiries]),
      otherMs: soonest([...other.map(({ dueInMs }) => dueInMs), call.effects.dueInMs ?? Infinity]),
    };
  }
  throw new Error(
    `advance gave up: handlers have requested more work without a delay ${mostRounds} times in a row. ` +
      "Compute notBefore from message.time, because Date.now() does not move.",
  );
}
