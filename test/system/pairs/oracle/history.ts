// Judges what was sent and answered against what was booked.
import { unreachable, type Booking, type Delivery, type Letter } from "../world/journal.ts";
import { isAnswered, takesRefunds } from "../world/traffic.ts";
import type { World } from "../world/world.ts";
import { failedByItself, inOrder } from "./order.ts";
import type { Failure } from "./promises.ts";

/** A failure, and the letter or the delivery that it is about. `passers`: the letters that have passed it. */
export type Breach = Failure & { readonly about?: Letter | Delivery; readonly passers?: readonly Letter[] };
type Rule = (world: World, bookings: readonly Booking[]) => Iterable<Breach>;

const liveOf = (bookings: readonly Booking[], { id }: Letter): readonly Booking[] =>
  bookings.filter((one) => one.by === "live" && one.id === id);

const isIgnored = (world: World, { trait }: Letter): boolean => trait === "refund" && !takesRefunds(world);

const isSuperseded = (world: World, bookings: readonly Booking[], { key, version }: Letter): boolean =>
  world.has("versions") &&
  world.journal.letters.some(
    (one) => one.key === key && one.version > version && liveOf(bookings, one).length > 0,
  );

/** Whether a letter needs no more work. */
export const isDone = (world: World, bookings: readonly Booking[], letter: Letter): boolean =>
  liveOf(bookings, letter).length > 0 || isIgnored(world, letter) || isSuperseded(world, bookings, letter);

/** Whether the inbox is responsible for a letter: it has acknowledged it, or verified it on a route that keeps failures. */
const isOwed = (world: World, letter: Letter): boolean =>
  isAnswered(world, letter) ||
  (world.isHttp &&
    world.way.keeps !== "nothing" &&
    world.journal.deliveriesOf(letter).some(({ answer }) => answer !== unreachable));

const statuses = (world: World, letter: Letter): string =>
  `${letter.id} got ${world.journal
    .deliveriesOf(letter)
    .map(({ answer }) => answer?.status ?? "no answer")
    .join(", ")}`;

const applied: Rule = function* (world, bookings) {
  const { journal } = world;
  for (const letter of journal.letters) {
    const { length } = liveOf(bookings, letter);
    const detail = `${statuses(world, letter)}, and is booked ${length} times`;
    if (isOwed(world, letter) && !isDone(world, bookings, letter))
      yield { promise: "nothing is lost", detail, about: letter };
    const tooMany = length - (world.has("idempotent") ? journal.deliveriesOf(letter).length : 1);
    // Without `about`, no exception applies.
    if (tooMany > 0)
      yield { promise: "nothing is applied twice", detail, ...(tooMany === 1 && { about: letter }) };

    if (length > 0 && world.has("effects") && !journal.effects.has(letter.id))
      yield { promise: "each effect arrives", detail, about: letter };
  }
};

/** Where the inbox keeps nothing, only a delivery that is acknowledged may apply a letter. */
const leftAlone: Rule = function* (world, bookings) {
  if (world.way.keeps !== "nothing") return;
  for (const letter of world.journal.letters)
    for (const { at } of liveOf(bookings, letter)) {
      const explains = ({ sentAt, answeredAt, answer }: Delivery): boolean =>
        sentAt < at && (at < answeredAt || answer!.isTaken);
      if (!world.journal.deliveriesOf(letter).some(explains))
        yield {
          promise: "a refused request is not applied",
          detail: `${statuses(world, letter)}, and was booked later`,
          about: letter,
        };
    }
};

const rolledBack: Rule = function* ({ journal }, bookings) {
  for (const { letter, at, end } of journal.runs) {
    if (!bookings.some((one) => one.by === "live" && one.at === at)) continue;
    const detail = `${letter.id} is booked`;
    if (end === "ignored") yield { promise: "an ignored letter leaves no work", detail };
    if (end === "refused") yield { promise: "a refusal rolls back", detail };
  }
};

const calledBack: Rule = function* (world, bookings) {
  if (!world.has("joined")) return;
  // These end all connections, so the service may never learn of a commit.
  const maySkip = world.has("read-only-database", "silent-database");
  for (const { letter, at } of world.journal.runs) {
    const commits = liveOf(bookings, letter).filter((one) => one.at === at).length;
    const calls = world.journal.callbacks.filter((one) => one === at).length;
    const detail = `a run of ${letter.id} has ${commits} bookings and ${calls} callbacks`;
    if (calls > commits || (calls < commits && !maySkip))
      yield { promise: "a callback runs once for each commit", detail };
  }
};

const corrected: Rule = function* (world, bookings) {
  for (const { name, ids } of world.operator.corrections)
    for (const letter of world.journal.letters) {
      const { length } = bookings.filter(({ by, id }) => by === name && id === letter.id);
      const detail = `the correction "${name}" has booked ${letter.id} ${length} times`;
      if (length > 1) yield { promise: "nothing is applied twice", detail };
      if (length === 0 && ids.includes(letter.id))
        yield { promise: "a correction reaches each message", detail, about: letter };
    }
};

const apart: Rule = function* ({ journal }, bookings) {
  for (const [at, { id, key, by, seen }] of bookings.entries()) {
    const earlier = bookings.slice(0, at).filter((one) => one.key === key);
    const detail = `${id} (${by}) saw ${seen} of the ${earlier.length} earlier bookings of its key`;
    const about = journal.letters.find((letter) => letter.id === id)!;
    if (seen !== earlier.length) yield { promise: "work on a key does not overlap", detail, about };
  }
};

/** Each process may need one trial to learn that a type works for a key. A shared transaction that fails runs its other handlers again. */
const notRunAgain: Rule = function* (world, bookings) {
  if (world.has("shared", "auto")) return;
  const undone = world.journal.runs
    .filter(
      ({ letter, end, at }) => letter.trait === "series" && !end && !bookings.some((one) => one.at === at),
    )
    .map(({ letter }) => letter);
  for (const about of undone) {
    const ids = undone
      .filter(({ key, type }) => key === about.key && type === about.type)
      .map(({ id }) => id);
    const detail = `these have worked, and were rolled back: ${ids.join(" ")}`;
    if (ids.length > world.host.replicas)
      yield { promise: "a working handler is not run again", detail, about };
  }
};

const answered: Rule = function* (world, bookings) {
  const { journal } = world;
  for (const delivery of journal.deliveries) {
    const { letter, answer, sentAt, answeredAt, phase, request } = delivery;
    if (answer === undefined || letter.trait === "refund") continue;
    const own = liveOf(bookings, letter);
    const detail = `${letter.id} got ${answer.status} in the phase ${phase}`;
    if (
      answer.saysApplied &&
      !own.some(({ at }) => at < answeredAt) &&
      !isSuperseded(world, bookings, letter)
    )
      yield {
        promise: "an answer is true",
        detail: `${detail}, and was not booked by then`,
        about: delivery,
      };

    // After a shared transaction has failed, its handlers run again, and the last run gives the answer.
    const wasRefused = journal.runs
      .filter((run) => request && run.request === request)
      .slice(world.has("shared", "auto") ? -1 : 0)
      .some(({ end }) => end?.startsWith("refused"));
    // A run that was rolled back has given no answer, and a newer version can come before the next one.
    const isObsolete = answer.status === "204" && own.length === 0 && isSuperseded(world, bookings, letter);
    if (wasRefused && answer.isTaken && !isObsolete)
      yield { promise: "a refusal is not a 2xx", detail, about: delivery };

    const isApplied = own.some(({ at }) => at < answeredAt) || isSuperseded(world, bookings, letter);
    const followsRefusal = journal
      .deliveriesOf(letter)
      .some((one) => one.answer?.status === "403" && one.answeredAt < sentAt);
    if (followsRefusal && answer.isTaken && !isApplied)
      yield { promise: "a refusal is not a 2xx", detail: `${detail}, after a 403`, about: delivery };
    if (world.isRequest && request && answer.isTaken && !answer.saysApplied)
      yield { promise: "a request is not stored", detail, about: delivery };

    // The run for a letter's last duplicate does not make up for an earlier copy.
    const dueAt =
      journal.deliveriesOf(letter).find((one) => one.phase === "settled" && one !== delivery)?.sentAt ??
      Infinity;
    if (world.has("idempotent") && answer.isTaken && !own.some(({ at }) => at > sentAt && at < dueAt))
      yield {
        promise: "each copy runs an idempotent handler",
        detail: `${detail}, and was not booked after that`,
        about: delivery,
      };

    const given = `${answer.status} ${answer.body}`;
    const first = own.find(({ at }) => at < sentAt)?.answer;
    if (world.isHttp && world.has("ids") && phase === "settled" && first && given !== first)
      yield {
        promise: "a repeat gets the handler's answer",
        detail: `${letter.id} got "${given}" for "${first}"`,
        about: delivery,
      };
  }
};

/** A caller may take a 202 for a yes. So a sender that repeats gets one only after a wait, or behind a letter that has got one or holds its key. */
const notStoredEarly: Rule = function* (world, bookings) {
  if (
    world.way.keeps !== "copy" ||
    world.has("pause-consumer", "pause-route", "broken-release", "broken-type")
  )
    return;
  const stored = world.journal.deliveries.filter(
    ({ answer, letter }) => answer?.status === "202" && letter.trait !== "faulty",
  );
  for (const about of stored) {
    const { letter, waitedSeconds = 0 } = about;
    const isFirst = stored.find((one) => one.letter.key === letter.key) === about;
    const isBehind = world.journal.deliveries.some(
      (one) =>
        one.letter.key === letter.key &&
        one.sentAt < about.sentAt &&
        one.answer?.isTaken === false &&
        // A repeat that has to wait holds its key, whatever its letter has failed by.
        (!failedByItself(world, one.letter) ||
          !world.journal.runs.some((run) => run.request === one.request)) &&
        !liveOf(bookings, one.letter).some(({ at }) => at < about.sentAt),
    );
    if (isFirst && !isBehind && waitedSeconds < 1 && world.journal.deliveriesOf(letter)[0] === about)
      yield { promise: "a caller gets the handler's answer", detail: `${letter.id} got 202 at once`, about };
  }
};

/** A read-only or silent database ends all connections itself. */
const undisturbed: Rule = function* (world) {
  if (world.has("read-only-database", "silent-database")) return;
  for (const { letter, end, request } of world.journal.runs) {
    const about = world.journal.deliveries.find((one) => request && one.request === request);
    if (end === "cut off" && about)
      yield {
        promise: "a working handler is not cut off",
        detail: `the session of ${letter.id} was ended`,
        about,
      };
  }
};

/** The rules for a case in which everything is settled. */
export const rules: readonly Rule[] = [
  applied,
  leftAlone,
  rolledBack,
  calledBack,
  corrected,
  apart,
  inOrder,
  notRunAgain,
  answered,
  notStoredEarly,
  undisturbed,
];
