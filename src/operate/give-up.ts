import { setTimeout as sleep } from "node:timers/promises";
import { InboxError, invalidOption } from "../errors.ts";
import { checkOptions } from "../util/options/option-rules.ts";
import { transaction } from "../store/connection.ts";
import type { Unsearched } from "../store/history/search-history.ts";
import { amendDecision, insertDecision, type Decider } from "../store/quarantine/decision.ts";
import { giveUpOn } from "../store/queue/give-up.ts";
import type { RowPlace } from "../store/queue/scan-waiting.ts";
import { atMostIn, limitFields, tooMany } from "./admin-fields.ts";
import { checkedDecider } from "./decider.ts";
import {
  checkWaitingSearch,
  eachMatch,
  placeOf,
  readPreviewed,
  type PreviewedRow,
  type Reader,
  type WaitingSearch,
} from "./search-waiting.ts";
import { ordersOf, shownItem, type ShownSet } from "./shown-set.ts";

/** The limit of `giveUp`. */
export interface GiveUpOptions {
  /** Nothing is quarantined if more messages match. Only a dry run can do without it. */
  readonly atMost?: number | undefined;
  /** Counts what matches, and changes nothing. Default false. */
  readonly dryRun?: boolean | undefined;
}

/** What `giveUp` has found and done. */
export interface GivenUp {
  /** How many failed messages match. */
  readonly matched: number;
  /** The first 10 of them. */
  readonly examples: readonly PreviewedRow[];
  /** How many payloads could not be searched for the text. These messages keep waiting. */
  readonly unsearched: Unsearched;
  /** How many it has moved to quarantine. */
  readonly quarantined: number;
  /** How many no longer matched when their turn came, for example because they were applied. */
  readonly changed: number;
  /** How many keep waiting, because a worker was still running them after ten seconds. Call it again for these. */
  readonly running: number;
}

/** The result of the search, before anything is changed. */
export interface GiveUpPlan {
  readonly search: WaitingSearch;
  readonly preview: GivenUp;
  /** At most `atMost` of the matches. Do not carry out a plan that has more matches. */
  readonly shown: ShownSet;
  /** If true, more may match. */
  readonly timedOut: boolean;
}

const runningMs = 10_000;

/** Finds the failed messages that match, and changes nothing. */
export async function planGiveUp(
  reader: Reader,
  search: WaitingSearch,
  { atMost = Infinity, withinMs }: GiveUpOptions & { readonly withinMs?: number },
): Promise<GiveUpPlan> {
  checkWaitingSearch(search);
  if (search.destination !== undefined)
    throw invalidOption("You can only give up on messages. To stop effects, cancel them.");
  const [first, shown] = [[] as RowPlace[], new Set<bigint>()];
  let [matched, encrypted] = [0, 0];
  const { unsearched, timedOut } = await eachMatch(reader, search, {
    onlyFailed: true,
    withinMs,
    onMatch(row) {
      if (row.keyId !== undefined) encrypted++;
      if (first.length < 10) first.push(placeOf(row));
      if (++matched <= atMost) shown.add(shownItem(row.position, row.revision));
    },
  });
  // Without the keys, the entry would lose the message's error.
  if (encrypted + unsearched.keyMissing > 0 && !reader.store.sealer.seals)
    throw new InboxError(
      "payload-key-missing",
      "These messages are encrypted. Run the command with your consumer's --module, or pass payloadKeys.",
    );
  const examples = await readPreviewed(reader, first);
  const preview = { matched, examples, unsearched, quarantined: 0, changed: 0, running: 0 };
  return { search, preview, shown, timedOut };
}

/** Quarantines what a search has found, as one decision. Each message commits by itself, and a second run finds what a killed run has left. */
export async function carryOutGiveUp(
  { store }: Reader,
  { search, preview, shown }: GiveUpPlan,
  { onProgress, ...decider }: Decider & { readonly onProgress?: (done: number) => void },
): Promise<GivenUp> {
  if (shown.size === 0) return preview;
  // The text may be personal data.
  const subject = {
    ...search,
    text: search.text && "(not stored)",
    matched: shown.size,
    quarantined: 0,
  };
  const decision = await transaction(store, (tx) =>
    insertDecision(tx, decider, { kind: "give-up", queue: search.consumer, subject }),
  );
  const counts = { quarantined: 0, changed: 0 };
  async function tryEach(all: readonly string[]): Promise<readonly string[]> {
    const running: string[] = [];
    for (const position of all) {
      const answer = await giveUpOn(store, {
        position,
        code: search.code,
        decision,
        by: decider.by,
        ...counts,
      });
      if (answer === "running") running.push(position);
      else counts[answer]++;
      onProgress?.(counts.quarantined + counts.changed);
    }
    return running;
  }
  let left = await tryEach(ordersOf(shown));
  for (const end = performance.now() + runningMs; left.length > 0 && performance.now() < end;)
    left = await sleep(100, left).then(tryEach);
  if (counts.changed > 0) await amendDecision(store, decision, counts);
  return { ...preview, ...counts, running: left.length };
}

/** `Admin.giveUp`. */
export async function giveUp(
  reader: Reader,
  { search, options = {} }: { readonly search: WaitingSearch; readonly options?: GiveUpOptions },
  decider: Decider,
): Promise<GivenUp> {
  checkOptions("giveUp: ", options, limitFields);
  const checked = checkedDecider(decider);
  const atMost = atMostIn(options, "giveUp needs atMost: how many messages may match.");
  const plan = await planGiveUp(reader, search, { atMost: options.dryRun ? 0 : atMost });
  const { matched } = plan.preview;
  if (matched > atMost) throw tooMany(`${matched} failed messages`, atMost, "quarantined");
  return carryOutGiveUp(reader, plan, checked);
}

/** A line for each count that is not 0. */
export const givenUpLines = ({ quarantined, changed, running }: GivenUp): readonly string[] =>
  [
    quarantined > 0 &&
      `Quarantined: ${quarantined}. A key that they block stays blocked until you retry, repair or discard them.`,
    changed > 0 && `No longer matching: ${changed}. They were applied, or had another result meanwhile.`,
    running > 0 && `Still waiting: ${running}. A worker is running them, so give up on them again.`,
  ].filter((line) => line !== false);
