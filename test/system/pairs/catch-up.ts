// The course of a case with `backlog`: an event leaves the service behind, and it must catch up while its traffic goes on.
import { setTimeout as sleep } from "node:timers/promises";
import { lockMs, type Chosen } from "./lists/events.ts";
import { judgeProgress, type Round } from "./oracle/progress.ts";
import { callMs, Gate } from "./world/gate.ts";
import type { Letter } from "./world/journal.ts";
import { deliver, repeat, send, sendAll } from "./world/traffic.ts";
import type { World } from "./world/world.ts";

const [keyCount, lettersPerKey] = [32, 8];
/** The rounds have room for half of the backlog, so that enough keys have work until the last. */
const callsInRounds = (keyCount * lettersPerKey) / 2;
/** The calls at a time: the lanes of a pool of ten connections, and the default `concurrency` of a destination. */
const lanesOf = { handler: 9, destination: 16 };
/** How often a round looks for more calls before it accepts idle lanes. Each look asks the database, so a busy machine gets more time. */
const looksPerRound = 50;
/** Longer than any retry waits. */
const dueMinutes = 12;

/** Writes letters for the keys in turn, of a type that the event breaks. */
function write(world: World, length: number): readonly Letter[] {
  const { journal } = world;
  const type = world.has("service-down") ? "viewed" : world.has("broken-type") ? "updated" : "paid";
  return Array.from({ length }, () => {
    const n = journal.letters.length;
    return Object.assign(journal.write(`n${n}`, `account${n % keyCount}`, "extra"), { type });
  });
}

/** The letters that are not booked, or whose effect has not arrived. */
async function backlogOf(world: World): Promise<readonly Letter[]> {
  const { journal, database } = world;
  const booked = new Set((await database.bookings()).map(({ id }) => id));
  const done = world.has("effects") ? journal.effects : booked;
  return journal.letters.filter(({ id }) => !done.has(id));
}

/** Sends the backlog. The relay has it only when the handler has booked the letters. */
async function sendBacklog(world: World): Promise<void> {
  const { journal, oracle, database } = world;
  // A broker's letters get no answer during a pause or an outage.
  await sendAll(world, write(world, keyCount * lettersPerKey), world.has("source") ? send : deliver);
  if (!world.has("effects")) return;
  await oracle.eventually("nothing is lost", 400, async () => {
    const left = journal.letters.length - (await database.bookings()).length;
    return left > 0 ? [`${left} letters are not booked`] : [];
  });
}

/**
 * The backlog arrives during the first event. Nothing can be stored in an outage of the database, so that is often the second.
 * The first is then a pause, because a letter that loses its connection later runs alone, and leaves the other lanes idle.
 */
async function fallBehind(world: World, chosen: readonly Chosen[]): Promise<void> {
  const { journal } = world;
  journal.enter("during");
  for (const event of chosen) {
    journal.spans.push({ event: event.name, from: journal.note(`${event.name} begins`), to: Infinity });
    await event.begin?.(world);
    await (event === chosen[0] ? sendBacklog(world) : sleep(lockMs));
  }
  for (const event of chosen.toReversed()) {
    await event.end?.(world);
    journal.spans.find((span) => span.event === event.name)!.to = journal.note(`${event.name} has ended`);
  }
  journal.enter("after");
}

/** Waits until all lanes are at the gate, or no more calls come. */
async function countRound(world: World, gate: Gate, lanes: number): Promise<Round> {
  for (let looks = 1; ; looks++) {
    await sleep(callMs);
    const running = gate.held;
    const left = await backlogOf(world);
    if (running >= lanes || looks === looksPerRound)
      return { running, keys: new Set(left.map(({ key }) => key)).size, backlog: left.length };
  }
}

/** Plays the events, and then rounds in which new letters come for half of the lanes. */
export async function catchUp(world: World, chosen: readonly Chosen[]): Promise<void> {
  const { journal, oracle, fleet, operator } = world;
  const place = world.has("effects") ? "destination" : "handler";
  const lanes = lanesOf[place];
  const gate = (world.gates[place] = new Gate(lanes));
  try {
    await fleet.deploy({});
    await fallBehind(world, chosen);
    await operator.letPass(dueMinutes);
    const hasResumed = await oracle.eventually("a backlog shrinks", callMs, async () =>
      gate.held > 0 ? [] : [`the work has stopped after ${lanes - gate.freePasses} calls`],
    );
    if (!hasResumed) return;

    const rounds: Round[] = [];
    while (rounds.length < Math.floor(callsInRounds / lanes)) {
      // A new letter may have to wait at the gate for its answer.
      for (const letter of write(world, Math.floor(lanes / 2))) void deliver(world, letter);
      rounds.push(await countRound(world, gate, lanes));
      journal.note(`round ${rounds.length}: ${JSON.stringify(rounds.at(-1))}`);
      gate.open();
    }
    for (const { promise, detail } of judgeProgress(rounds, lanes)) oracle.fail(promise, detail);
  } finally {
    gate.remove();
  }

  await oracle.awaitAnswers();
  await repeat(world, journal.letters);
  await fleet.drain();
  await oracle.checkHistory();
}
