// All that the oracle lets pass. Each exception quotes the sentence that allows it, and a test finds that sentence in the guide.
import type { Finding } from "transactional-inbox";
import type { EventName } from "../lists/events.ts";
import { markerOf, type Delivery, type Letter } from "../world/journal.ts";
import type { World } from "../world/world.ts";
import type { PromiseName } from "./promises.ts";

/** What a failure is about: one delivery of a letter, or all of them. */
interface Subject {
  readonly letter: Letter;
  readonly deliveries: readonly Delivery[];
  readonly passers: readonly Letter[];
}

export interface Exception {
  readonly promises: readonly PromiseName[];
  /** The path of a guide, or of a source file with the sentence in a doc comment. */
  readonly guide: string;
  readonly sentence: string;
  applies?(world: World, subject: Subject): boolean;
  /** Whether this finding may stay after its advice was followed. */
  mayStay?(world: World, finding: Finding): boolean;
}

const [guarantees, limits] = ["docs/guarantees.md", "docs/reference/limits.md"] as const;

const met = ({ journal }: World, delivery: Delivery, ...events: readonly EventName[]): boolean =>
  journal.eventsAround(delivery).some((name) => events.includes(name));

/** Whether the letter was first sent to a consumer that has been renamed since. */
const isOfFormerName = ({ journal }: World, letter: Letter): boolean =>
  journal.spans.some(
    ({ event, to }) => event === "rename-consumer" && journal.deliveriesOf(letter)[0]!.sentAt < to,
  );

/** Whether the letter was among the five that must fail in each process before a handler counts as broken. */
function isFirstFailure({ journal, host }: World, { id }: Letter): boolean {
  const failed = journal.runs.filter(({ end, isFirst }) => end === "broken" && isFirst);
  return failed.slice(0, 5 * host.replicas).some(({ letter }) => letter.id === id);
}

const ofOrder: readonly PromiseName[] = [
  "a key keeps its order",
  "a request keeps its place",
  "letters that fail together keep their order",
];

export const exceptions: readonly Exception[] = [
  {
    promises: ["nothing is lost"],
    guide: guarantees,
    sentence: "while PostgreSQL accepts writes",
    applies: (world, { deliveries }) =>
      deliveries.every(
        (one) => !one.answer?.isTaken && met(world, one, "read-only-database", "silent-database"),
      ),
  },
  {
    promises: ["work on a key does not overlap", ...ofOrder],
    guide: guarantees,
    sentence: "**Order between different keys**, or between messages without a key, except",
    applies: (world) => world.has("idempotency-key"),
  },
  {
    promises: ["work on a key does not overlap"],
    guide: "src/consumer/route.ts",
    sentence: "It locks no key, and counts no attempt.",
    applies: (world) => world.has("in-transaction"),
  },
  {
    promises: ["requests do not pile up"],
    guide: "docs/advanced/many-schemas.md",
    sentence: "The store's `connectTimeoutMs` is 30 seconds by default, instead of 5.",
    // One wait behind an earlier message, and two tries.
    applies: (world, { deliveries: [one] }) =>
      world.has("many-schemas") && world.journal.seconds - one!.seconds < 100,
  },
  {
    promises: ["a correction reaches each message"],
    guide: limits,
    sentence:
      "If a duplicate is applied after a correction has begun, the correction may leave that message out.",
    applies: (world, { letter }) =>
      world.has("idempotent") &&
      world.journal
        .runsOf(letter)
        .some(
          ({ at, end, phase }) =>
            at > world.operator.corrections[0]!.beganAt &&
            phase !== "settled" &&
            (!end || end === "refused for good"),
        ),
  },
  {
    promises: ["a correction reaches each message", "a repeat gets the handler's answer"],
    guide: "src/operate/admin-types.ts",
    sentence:
      "A correction cannot read an erased message, and a redelivery does not get its stored response.",
    applies: (world, { letter }) =>
      world.has("erasure", "erasure-by-handler") && letter.marker === markerOf("jane"),
  },
  {
    promises: ["each copy runs an idempotent handler"],
    guide: "src/inbox/protection.ts",
    sentence: "`accept` stores each id once",
    applies: (world, { deliveries: [one] }) => world.has("accept") && one!.answer?.status === "duplicate",
  },
  {
    promises: ["each copy runs an idempotent handler"],
    guide: "src/inbox/protection.ts",
    sentence:
      "A duplicate that arrives while the same process is handling an earlier delivery shares its outcome.",
    applies: ({ journal }, { letter, deliveries: [one] }) =>
      journal
        .deliveriesOf(letter)
        .some(({ sentAt, answeredAt }) => sentAt < one!.sentAt && one!.sentAt < answeredAt),
  },
  {
    promises: ["nothing is applied twice"],
    guide: limits,
    sentence: "With `idempotent()`, no id stops the second run.",
    applies: (world, { deliveries }) =>
      world.has("idempotent") &&
      world.has("many-schemas") &&
      world.has("locked-schema") &&
      deliveries.some(
        ({ answer, phase }) => answer?.saysApplied === false && ["during", "after"].includes(phase),
      ),
  },
  {
    promises: ["a working handler is not cut off"],
    guide: "src/webhooks/keep/store-when-free.ts",
    sentence: "the inbox ends a webhook's statement if it waits for a lock, or if its handler has timed out.",
    applies: (world, { deliveries: [one] }) =>
      met(world, one!, "locked-table", "locked-schema") && (world.has("stop") || one!.waitedSeconds! >= 30),
  },
  {
    promises: ["a repeat gets the handler's answer"],
    guide: "src/webhooks/http-options.ts",
    sentence: "gets a 2xx status without the handler's response.",
    applies: (world, { letter, deliveries: [one] }) =>
      isOfFormerName(world, letter) && one!.answer?.isTaken === true,
  },
  {
    promises: ofOrder,
    guide: limits,
    sentence: "messages that wait under the old name of a [renamed consumer]",
    applies: (world, { letter, passers }) =>
      isOfFormerName(world, letter) &&
      passers.every((one) => world.journal.runsOf(one).at(-1)!.consumer === world.release.name),
  },
  {
    promises: ["a key keeps its order", "a request keeps its place"],
    guide: limits,
    sentence: "a webhook whose failure has used an attempt, as after a bad deployment",
    applies: (world, { letter }) =>
      !world.way.parksKeys && !world.has("versions") && isFirstFailure(world, letter),
  },
  {
    promises: ofOrder,
    guide: limits,
    sentence: "on a serverless platform, a webhook that took over a second to fail in `runDue`",
    applies: (world, { letter }) =>
      world.isHttp && world.has("schedule") && !world.has("versions") && letter.type === "shipped",
  },
  {
    promises: ["a key keeps its order", "a request keeps its place"],
    guide: limits,
    sentence: "any stored webhook, after a schedule has missed two calls and until its next call",
    applies: (world) =>
      world.fleet.hasMissedCalls &&
      !world.has("versions") &&
      world.journal.story.some((line) => line.includes("because no worker would apply it")),
  },
  {
    promises: ["what is turned away is seen"],
    guide: "src/store/queue/route-traffic.ts",
    sentence: "a process that is killed, or stops during an outage, loses its last counts.",
    // An event that stops the replicas does so during the outage, or as its end cuts their connections.
    applies: (world, { deliveries: [one] }) =>
      met(world, one!, "read-only-database", "silent-database") && world.fleet.stoppedAt > one!.sentAt,
  },
  {
    promises: ["the doctor's advice ends the problem"],
    guide: "src/store/queue/route-traffic.ts",
    sentence: "After a consumer's rename, it stays for a day under the old name.",
    // The repeats go to the consumer's new name.
    mayStay: ({ release }, { code, problem }) =>
      code === "requests-turned-away" && !problem.includes(`"${release.name}"`),
  },
];

/** What the test's own server causes, and the product cannot prevent. */
export const isOfTheStage = {
  /** The server does not wait for the disk, and its clock jumps. */
  finding: (code: string): boolean => ["commits-lost", "clock", "old-transaction"].includes(code),
  /** After a jump of the clock, a source that is being read looks stalled until its next report. */
  advice: ({ release }: World, command: string): boolean =>
    new RegExp(`retention retire .*--consumer ${release.name}( |$)`).test(command),
};
