// The course of a case.
import { setTimeout as sleep } from "node:timers/promises";
import { entries, obstaclesOf, pairsMetIn, refusalOf } from "./cases.ts";
import { catchUp } from "./catch-up.ts";
import type { Event } from "./lists/entry.ts";
import { events, type Chosen, type EventName } from "./lists/events.ts";
import { troubles, type TroubleName } from "./lists/troubles.ts";
import { exceptions } from "./oracle/exceptions.ts";
import type { Failure } from "./oracle/promises.ts";
import { playTroubles } from "./steady.ts";
import type { Facts } from "./world/journal.ts";
import { noteRows } from "./world/rows.ts";
import {
  sendAfter,
  sendAgain,
  sendBefore,
  sendDuplicates,
  sendDuring,
  sendOthers,
  sendRepeats,
} from "./world/traffic.ts";
import { World, worlds, type Job } from "./world/world.ts";

export interface Played {
  readonly failures: readonly Failure[];
  readonly facts: Facts;
  readonly story: readonly string[];
  readonly seconds: number;
}

const caseLimitMs = 480_000;
/** Longer than any retry waits, and than the `maxElapsedMs` of a case. */
const laterMinutes = 12;

export async function play(job: Job): Promise<Played> {
  const world = new World(job);
  const { journal, oracle, database, fleet, operator } = world;
  const refusal = refusalOf(job.names);
  worlds.set(job.id, world);
  await database.create(`${job.template}_${world.schemas.length}`);
  const late = sleep(caseLimitMs, undefined, { ref: false }).then(() =>
    Promise.reject(new Error("The time is up.")),
  );
  try {
    await Promise.race([refusal ? fleet.deploy({}) : course(world), late]);
    if (refusal) oracle.fail("the product refuses what it must", "the service has started");
  } catch (error) {
    if (!refusal?.test(String(error)))
      oracle.fail("the case comes to its end", `${(error as Error).stack}, after ${journal.story.at(-1)}`);
  }
  const played = structuredClone({
    failures: oracle.failures,
    facts: journal.facts,
    story: journal.story,
    seconds: journal.seconds,
  });
  await Promise.race([Promise.allSettled([fleet.stop(), operator.close()]), sleep(10_000)]);
  await database.close();
  worlds.delete(job.id);
  return played;
}

/** Plays both events at once. If one holds the other back, it ends first, and the other goes on with new traffic. */
async function playEvents(world: World, chosen: readonly Chosen[]): Promise<void> {
  const { journal, oracle, operator, job } = world;
  async function act(some: readonly Chosen[], traffic: Promise<void>): Promise<void> {
    for (const event of some) if (event.command) operator.inBackground(event.command(world));
    await Promise.all([traffic, ...some.map(async (event) => event.meanwhile?.(world, traffic))]);
  }
  const obstacles = ({ name }: Chosen): readonly string[] => obstaclesOf(name, job.names);
  const isHeld = (event: Chosen): boolean => obstacles(event).some((name) => name in events);

  for (const event of chosen) {
    journal.spans.push({ event: event.name, from: journal.note(`${event.name} begins`), to: Infinity });
    await event.begin?.(world);
  }
  journal.enter("during");
  await act(chosen, sendDuring(world));
  for (const event of chosen.slice(1).some(isHeld) ? chosen : chosen.toReversed()) {
    if (isHeld(event) && event.command) await operator.awaitBackground();
    if (isHeld(event)) await act([event], sendAgain(world));
    if (obstacles(event).every((name) => name in events))
      await oracle.eventually("each entry happens", 1_000, async () => {
        if (event.hasHappened?.(world) ?? true) return [];
        await act([event], sendOthers(world));
        return [event.name];
      });
    await event.end?.(world);
    journal.spans.find((span) => span.event === event.name)!.to = journal.note(`${event.name} has ended`);
  }
}

async function course(world: World): Promise<void> {
  const { journal, oracle, fleet, operator } = world;
  const chosen = world.job.names
    .filter((name): name is EventName => name in events)
    .map((name) => ({ name, ...(events[name] as Event) }));
  if (world.has("backlog")) return catchUp(world, chosen);
  if (world.hasTroubles)
    return playTroubles(
      world,
      world.job.names.filter((name): name is TroubleName => name in troubles),
    );
  await fleet.deploy({});
  for (const event of chosen) await event.longAgo?.(world);
  await sendBefore(world);
  for (const event of chosen) await event.prepare?.(world);
  await awaitWorker(world, (row) => row.dueAt === undefined || row.dueAt.getTime() < Date.now() + 5_000);
  await oracle.checkSilence();
  await playEvents(world, chosen);

  journal.enter("after");
  await sendAfter(world);
  await Promise.all([oracle.awaitAnswers(), operator.awaitBackground()]);
  await oracle.checkMarkers();
  await oracle.checkStored();
  await oracle.checkTurnedAway();
  await oracle.checkContinues();

  await operator.letPass(laterMinutes);
  await awaitWorker(
    world,
    (row) =>
      row.messageId !== "stubborn" ||
      row.dueAt === undefined ||
      row.dueAt.getTime() < world.database.clock.now(),
  );
  await operator.letPass(2);
  await oracle.checkStuckIsNamed();
  for (const { name, leaves } of chosen) if (leaves) await operator.expectFinding(name, leaves);
  await noteRows(world, "before the repeats");
  await oracle.checkStored();
  await operator.noteQuarantined();

  world.isMended = true;
  journal.enter("repeats");
  await sendRepeats(world);
  await oracle.checkRepeats();
  await followDoctor(world);
  await oracle.checkMarkers();

  await oracle.awaitAnswers();
  journal.enter("settled");
  await sendDuplicates(world);
  if (fleet.worker !== "nothing") await fleet.drain();
  await oracle.checkHistory();
  for (const name of new Set(pairsMetIn(world.job.names).flat()))
    if (entries[name].hasHappened?.(world) === false) oracle.fail("each entry happens", name);
  await noteRows(world, "at the end");
  for (const event of chosen.length > 0 ? chosen : [undefined]) {
    // Letters that came after an erasure have its marker again.
    oracle.erased.clear();
    await event?.finally?.(world);
    await oracle.checkMarkers();
  }
}

type Row = Awaited<ReturnType<World["operator"]["waiting"]>>[number];

/** Gives the worker time for the rows that it can take. What it leaves is for the doctor, so no judgement depends on this wait. */
async function awaitWorker(world: World, counts: (row: Row) => boolean): Promise<void> {
  if (world.fleet.worker === "nothing") return;
  const isOpen = (row: Row): boolean => row.state !== "behind" && !row.consumer?.includes("#") && counts(row);
  for (let round = 0; round < 50 && (await world.operator.waiting()).some(isOpen); round++) await sleep(400);
}

/** Does what the doctor says, until it is silent and nothing waits. */
async function followDoctor(world: World): Promise<void> {
  const { operator, oracle, database } = world;
  let round = 0;
  await oracle.eventually("the doctor's advice ends the problem", 2_500, async () => {
    const unfinished = await operator.finishCommands();
    const waiting = await operator.waiting();
    const findings = await operator.findings();
    for (const finding of findings) await operator.follow(finding);
    // A process that was failing counts as well again only when it has applied a message.
    if (findings.length > 0 && round >= 1 && round <= 4) await sendOthers(world);
    // What waits must become due, and what stands still must become old enough for the doctor.
    const isLater = waiting.some(
      ({ consumer, dueAt }) =>
        consumer?.includes("#") || (dueAt?.getTime() ?? 0) > database.clock.now() + 5_000,
    );
    if (++round % 8 === 0 || (isLater && round % 2 === 1)) await operator.letPass(laterMinutes);
    return [
      ...unfinished,
      ...findings
        .filter((finding) => !exceptions.some((one) => one.mayStay?.(world, finding)))
        .map(({ code, fix }) => `${code}: ${fix}`),
      ...waiting
        .map(({ consumer, destination, messageId }) => `${messageId} waits for ${consumer ?? destination}`)
        .sort(),
    ];
  });
}
