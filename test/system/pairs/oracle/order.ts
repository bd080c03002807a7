// Judges the order of a key's bookings by what the senders and the handler have seen. It never asks the inbox why a letter waits.
import { unreachable, type Booking, type Letter, type Run } from "../world/journal.ts";
import type { World } from "../world/world.ts";
import type { Breach } from "./history.ts";
import type { PromiseName } from "./promises.ts";

/** The failures that many letters share. */
const causes: readonly Run["end"][] = ["broken", "broken type", "unavailable"];

const hasEnded = ({ journal }: World, letter: Letter, how: Run["end"]): boolean =>
  journal.runsOf(letter).some(({ end }) => end === how);

export const failedByItself = ({ journal }: World, letter: Letter): boolean =>
  journal.runsOf(letter).some(({ end }) => end !== undefined && !causes.includes(end));

const failedTogether = (world: World, one: Letter, other: Letter): boolean =>
  causes.some((cause) => hasEnded(world, one, cause) && hasEnded(world, other, cause));

/** Whether a webhook that fails once had its 202 before `other` was sent. After the first phase, a jump of the clock may end its 15 seconds. */
function keepsPlace({ journal }: World, letter: Letter, other: Letter): boolean {
  const [own, later] = [journal.deliveriesOf(letter)[0]!, journal.deliveriesOf(other)[0]!];
  const isAccepted = own.answer?.status === "202" && own.answeredAt < later.sentAt;
  return letter.trait === "flaky" && isAccepted && journal.runsOf(other)[0]?.phase === "before";
}

/** Returns the promise that is broken if `other` was booked before `letter`. `at` names the run that booked it. */
function brokenBy(world: World, letter: Letter, other: Letter, at: number): PromiseName | undefined {
  const { journal, way } = world;
  if (other.trait === "refund") return undefined;
  if (world.has("versions")) return other.version > letter.version ? "a key keeps its order" : undefined;
  if (keepsPlace(world, letter, other)) return "a key keeps its order";
  // A refund takes its place when the operator applies it.
  if (letter.trait === "refund" || (!way.parksKeys && failedByItself(world, letter))) return undefined;

  const { sentAt } = journal.deliveriesOf(other)[0]!;
  const deliveries = journal.deliveriesOf(letter).filter(({ answer }) => answer !== unreachable);
  const taken = deliveries.find(({ answer }) => answer?.isTaken);
  const wasTaken = taken !== undefined && taken.answeredAt < sentAt;
  if (way.parksKeys) return wasTaken ? "a key keeps its order" : undefined;

  // A webhook in quarantine has left its line.
  if (journal.quarantined.has(letter.id) && world.has("max-attempts", "max-elapsed")) return undefined;

  // A request whose handler has failed is stored, if only as a copy.
  const begun = deliveries.find(({ request }) =>
    journal.runsOf(letter).some((run) => request && run.request === request && run.at < sentAt),
  );
  const wasKept = way.keeps !== "nothing" && begun !== undefined && begun.answeredAt < sentAt;
  const wasInHand = begun !== undefined && begun.answeredAt > sentAt && world.host.replicas === 1;
  const { request } = journal.runs.find((run) => run.at === at)!;
  // Without a worker, no request waits for a stored webhook.
  const mustWait =
    world.host.worker !== "nothing" || !journal.deliveriesOf(other).some((one) => one.request === request);
  if (failedTogether(world, letter, other) && mustWait) {
    if (wasTaken || wasKept) return "letters that fail together keep their order";
    if (wasInHand && way.keeps !== "nothing") return "a request keeps its place";
  }

  // Letters that work go on. And while other types work, the failures of a broken type count as the letters' own.
  if (letter.type !== other.type && letter.type !== "paid") return undefined;
  if (hasEnded(world, letter, "broken type")) return undefined;
  const holdsKey = wasKept && mustWait && causes.some((cause) => hasEnded(world, letter, cause));
  if (wasTaken || holdsKey) return "a key keeps its order";
  return wasInHand && begun === taken ? "a request keeps its place" : undefined;
}

/** Finds each letter that was booked after a later one that had to wait for it. */
export function* inOrder(world: World, bookings: readonly Booking[]): Iterable<Breach> {
  const firsts = bookings
    .filter(({ by }) => by === "live")
    .filter((one, place, live) => live.findIndex(({ id }) => id === one.id) === place)
    .map(({ id, at }) => ({ at, letter: world.journal.letters.find((letter) => letter.id === id)! }));
  for (const booked of firsts) {
    const { letter } = booked;
    const ofKey = firsts.filter((one) => one.letter.key === letter.key);
    const order = ofKey.map((one) => one.letter.id).join(" ");
    for (const { letter: passer, at } of ofKey.slice(0, ofKey.indexOf(booked))) {
      const promise = brokenBy(world, letter, passer, at);
      const detail = `${passer.id} has passed ${letter.id}: ${order}`;
      if (promise) yield { promise, detail, passers: [passer], about: letter };
    }
  }
}
