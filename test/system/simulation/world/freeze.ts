import { setTimeout as sleep } from "node:timers/promises";
import type { WaitingRow } from "transactional-inbox";
import type { Random } from "../../../../examples/demo/random.ts";
import { sentBeforeFreeze } from "../check/excuses.ts";
import { consumer, hourMs, now, points, timing } from "../protocol.ts";
import { isSuccess, post, type Member } from "./fleet.ts";
import type { Sent } from "./journal.ts";
import { decider } from "./operator.ts";
import { sendAlike, sendBurst, sendFollowers } from "./producer.ts";
import { settle, stuckNow, waitingRows } from "./settle.ts";
import type { World } from "./world.ts";

/** How long a process may take to come to its point. Then it is frozen from outside. */
const trapMs = 4_000;

/** Stops a process for longer than its lease, as when its machine loses the network. Its connections stay open. */
export async function freeze(world: World, random: Random): Promise<string | undefined> {
  if (!world.upgraded) return undefined;
  await world.ready();
  const { fleet, journal } = world;
  const member = random.pick(fleet.members);
  const point = random.chance(0.5) ? random.pick(["handler", "handled"] as const) : random.pick(points);
  return journal.during({ kind: "freeze", process: member.start.process }, async () => {
    const sprung = fleet.setTrap(member, { point, victim: undefined, freezesUntil: now() + trapMs });
    const burst = await sendBurst(world, random, { count: 24, slowMs: random.pick([0, 40, 200]), viewed: 0 });
    await Promise.race([sprung, member.ended, sleep(trapMs)]);
    member.child.kill("SIGSTOP");
    // A load balancer sends it no more requests.
    member.ready = false;
    try {
      const followers = await sendFollowers(world, random);
      await sleep(2 * timing.workerLeaseMs);
      if (fleet.members.length > 1 && !world.paused && !world.broken)
        await watchWaiters(world, member, followers);
    } finally {
      await thaw(world, member);
    }
    return `process ${member.start.process} ${member.trapped ? `at "${point}"` : "from outside"}, after ${burst}`;
  });
}

/**
 * Stops a process and its clocks right after it has leased messages, as when its virtual machine is suspended. The other replica takes the
 * messages over, and its handler puts them off for an hour. The first process then goes on, and believes that it still has its lease.
 */
export async function suspend(world: World, random: Random): Promise<string | undefined> {
  const { fleet, journal, setup } = world;
  if (!world.upgraded || world.paused || world.broken) return undefined;
  await settle(world);
  await world.ready();
  const member = random.pick(fleet.members);
  const way = setup.mode === "store-first" ? "orders" : "accept";
  const ids: string[] = [];
  const stored = async (): Promise<WaitingRow[]> =>
    (await waitingRows(world, { consumer })).filter(({ messageId }) => ids.includes(messageId));
  const isPutOff = ({ dueAt }: WaitingRow): boolean => Number(dueAt) > world.clock.now() + hourMs / 2;
  let putOff: WaitingRow[] = [];
  let seenAt = Infinity;

  await journal.during({ kind: "freeze", process: member.start.process }, async () => {
    const trap = {
      point: "taken",
      victim: undefined,
      freezesUntil: now() + trapMs,
      stopsClocks: true,
    } as const;
    const sprung = fleet.setTrap(member, trap);
    while (!member.trapped && now() < trap.freezesUntil) {
      const sent = await sendAlike(world, random, 4, { way, nature: "hesitant", asksForMs: hourMs });
      ids.push(...sent.map(({ body }) => body.id));
      await Promise.race([sprung, sleep(500)]);
    }
    member.ready = false;
    try {
      // The suspended process may hold the locks of some messages, so the others must do.
      const until = now() + 4 * timing.workerLeaseMs;
      while (now() < until && !(await stored()).every(isPutOff)) await sleep(200);
      putOff = (await stored()).filter(isPutOff);
      seenAt = now();
    } finally {
      await thaw(world, member);
    }
  });
  await sleep(1_000);
  for (const { messageId: id } of member.trapped ? putOff : [])
    journal.expect(
      "no handler begins before the time that it asked for",
      journal.lastBegun.get(id)! < seenAt,
      `process ${member.start.process} had lost its lease`,
      id,
    );
  await world.eventually("a wait can be ended", async () => {
    const open = ids.filter((id) => journal.original(id)!.acknowledgedAt === undefined).length;
    const rows = await stored();
    for (const schema of rows.some(isPutOff) ? world.database.schemas : [])
      await world.admin(schema).retryNow({ consumer }, decider);
    return open + rows.length === 0 ? undefined : { detail: `${open + rows.length} messages wait` };
  });
  return member.trapped ? `process ${member.start.process}, with ${ids[0]} and more` : undefined;
}

/** The followers have the keys that the frozen process may hold. */
async function watchWaiters(world: World, frozen: Member, followers: readonly Sent[]): Promise<void> {
  const { database, journal, name, setup } = world;
  const { rowCount } = await database.pool.query(
    `select from pg_stat_activity
      where application_name = $1 and wait_event = 'advisory' and query_start < timeofday()::timestamptz - interval '3 s'
        and exists (select from pg_stat_activity holder
                     where holder.pid = any (pg_blocking_pids(pg_stat_activity.pid)) and holder.state = 'idle in transaction')`,
    [name],
  );
  journal.expect(
    "waiting for a key holds no connection",
    rowCount! <= sentBeforeFreeze,
    `${rowCount} connections have waited for 3 s`,
  );
  const waiting = (): Sent | undefined =>
    followers.find(
      ({ deliveredTo, acknowledgedAt, isAbandoned }) =>
        acknowledgedAt === undefined &&
        !isAbandoned &&
        deliveredTo.size > 0 &&
        !deliveredTo.has(frozen.start.process),
    );
  await world.eventually("what waits for a frozen process is reported", async () => {
    const { id } = waiting()?.body ?? {};
    if (id !== undefined) journal.tested.add("what waits for a frozen process is reported");
    // A sender that does not repeat has its answer soon, or gives up.
    const mayWait = setup.webhook !== "github" || waiting()?.way !== "http";
    if (id === undefined || (mayWait && (await stuckNow(world)).some((one) => one.consumer === consumer)))
      return undefined;
    return { id, detail: `${id} waits, and nothing is stuck` };
  });
}

/** A process that was frozen from outside may still come to its point, and freeze again. */
async function thaw(world: World, member: Member): Promise<void> {
  const waking = setInterval(() => member.child.kill("SIGCONT"), 50);
  try {
    await world.eventually("a process goes on", async () => {
      if (!world.fleet.members.includes(member)) return undefined;
      member.ready = isSuccess(await post(member, "/health"));
      return member.ready ? undefined : { detail: "it does not answer" };
    });
  } finally {
    clearInterval(waking);
  }
}
