import { showDuration } from "../util/duration.ts";
import { showValue } from "../util/show-value.ts";
import type { IdFault } from "../observe/id-watch.ts";
import type { FaultyIds } from "../store/doctor/id-faults.ts";
import { ifAny, type Check, type Part, type Problem } from "./check.ts";

const whichId =
  "Let the producer choose an id for each event, and repeat it in each copy. See docs/identity.md.";
const whatChanged = "Ask the producer's developers what has changed.";

/** What processes have noticed about the ids of producers, and how sure that is. */
const descriptions: Readonly<Record<IdFault, (list: string) => Problem>> = {
  /** A producer seems to choose a new id for each attempt. */
  "ids-changing": (list) => ({
    problem: `A producer seems to choose a new id each time it sends a message again: ${list}.`,
    why:
      "Copies with the same id used to come, and have stopped. Instead, equal payloads come again under new ids, at least ten times " +
      "as often as before. If these are copies, each of them was applied.",
    fix: `${whatChanged} It must choose the id once, and keep it for each attempt. To find what was applied twice:`,
    commands: ["inbox reconcile --help"],
  }),

  /** No duplicate has come for three times as long as any gap in the past week. That may be harmless. */
  "duplicates-stopped": (list) => ({
    problem: `Duplicates used to come all the time, and have stopped: ${list}.`,
    why:
      "No pause of the last week was a third as long. Perhaps messages are just sent more reliably now. But if the producer has begun to " +
      "choose a new id for each attempt, copies are applied.",
    fix: `${whatChanged} To see whether something was applied twice:`,
    commands: ["inbox reconcile --help"],
  }),

  /** Twenty ids in a row were hashes of the payload. */
  "ids-from-payload": (list) => ({
    problem: `The ids are hashes of the payload: ${list}.`,
    why:
      "This is certain, because the inbox has calculated the same hashes. Two events with equal payloads count as one: the second of " +
      "two payments of 5 to one account is lost.",
    fix: `${whichId} If two events never have equal payloads, this is harmless.`,
  }),

  /** Twenty ids in a row were offsets. */
  "ids-from-offset": (list) => ({
    problem: `The ids are made of partition and offset: ${list}.`,
    why:
      "Each of them matched its record. A message that is sent again gets another offset, so it is applied again. In a new topic, offsets " +
      "start again, so new messages count as duplicates.",
    fix: whichId,
  }),

  /** Twenty ids in a row were timestamps. */
  "ids-from-time": (list) => ({
    problem: `The ids are the time and nothing else: ${list}.`,
    why: "Each of them matched the clock. Two messages of the same moment get the same id, so the second is not applied.",
    fix: whichId,
  }),

  /** Messages without an id have become ten times as frequent. */
  "ids-missing": (list) => ({
    problem: `Ten times as many messages as before have no valid id: ${list}.`,
    why: "They are in quarantine. The error says where the inbox looked for the id.",
    fix: `${whatChanged} This shows the messages:`,
    commands: ["inbox quarantine list --groups"],
  }),
};

interface Seen extends FaultyIds {
  readonly fault: string;
  readonly agoMs?: number;
}

/** The names under which processes count these faults in the tally. */
export const idFaults: readonly string[] = Object.keys(descriptions);

const partOf = ({ consumer, producer, fault, messages, agoMs = 0 }: Seen): Part => ({
  name: fault === "ids-missing" ? showValue(consumer) : `${showValue(producer)} for ${showValue(consumer)}`,
  details: `${messages} messages${agoMs < 60_000 ? "" : `, the first ${showDuration(agoMs)} ago`}`,
});

/** The same in a sentence or two, for the log of the process that noticed it. */
export function describeIdFault(seen: FaultyIds & { readonly fault: IdFault }): string {
  const { name, details } = partOf(seen);
  const { problem, why } = descriptions[seen.fault](`${name} (${details})`);
  return `${problem} ${why} See: npx --no-install inbox doctor`;
}

const check =
  (fault: IdFault): Check =>
  ({ idFaults: rows }) =>
    ifAny(rows.filter((row) => row.fault === fault).map(partOf), descriptions[fault]);

/** What is wrong with the ids of producers. */
export const idChecks = Object.fromEntries(
  idFaults.map((fault) => [fault, check(fault as IdFault)]),
) as Record<IdFault, Check>;
