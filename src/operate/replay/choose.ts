import { notesOf } from "../../message/create-message.ts";
import { createIdentityDigest } from "../../message/identity.ts";
import { isRejected, type Message } from "../../message/message.ts";
import { hasPayload } from "../../message/same-payload.ts";
import type { StoreCore } from "../../store/connection.ts";
import { isUndecided, type Decided } from "../../store/replay/find-decisions.ts";
import { findRecordsOf, type LedgerRecord } from "../../store/replay/find-records.ts";
import { readBodies } from "../../store/queue/read-bodies.ts";
import { otherNames } from "../../store/former-names.ts";
import { findReplayed } from "../../store/replay/replayed.ts";
import { inGroups } from "../../util/in-groups.ts";
import { decidedIn, recordsOf, type Original } from "./originals.ts";
import type { ReplayTarget } from "./policy.ts";

/**
 * Why a message is left out. `unknown`: the original consumer never took it, or its id is deleted. `stored`: the original consumer has
 * it, and has not applied it. `other-payload`: it was applied with another payload. `other-version`: it was applied by a handler version
 * that is not corrected. A rebuild and a projection only leave out what someone has discarded.
 */
export type SkipReason = "unknown" | "stored" | "other-payload" | "other-version";

/**
 * What a replay does with a message. `repaired`: someone must decide, as for the original. `replayed`: the replay's
 * name has taken it, and its id is deleted. `known-or-late`: it must not count as new. Unless the ledger has its id, it is late.
 * `repaired-and-late`: it is late, and someone must still decide as for the original if it is retried. `elsewhere`: the consumer
 * assigns it to another schema, so it does not count here.
 */
export type Choice =
  "take" | "elsewhere" | "repaired" | "replayed" | "known-or-late" | "repaired-and-late" | SkipReason;

/** Chooses for each of these messages, in their order. */
export type Chooser = (messages: readonly Message[]) => Promise<readonly Choice[]>;

/** Why a correction leaves out a message, by the record of the original consumer; `undefined`: it is corrected. */
export function skipReason(
  message: Message,
  record: LedgerRecord | undefined,
  appliedBy: readonly string[] | undefined,
): SkipReason | undefined {
  if (record === undefined) return "unknown";
  if (!record.applied) return "stored";
  const payload = record.payloads.at(-1)!;
  if (!hasPayload(message, payload)) return "other-payload";
  return appliedBy === undefined || appliedBy.includes(record.version) ? undefined : "other-version";
}

interface Lineage {
  readonly originals: readonly Original[];
  /** The schema `inbox`, if the replay's schema is one of many. */
  readonly home: StoreCore | undefined;
}

/** A correction takes what the original consumer has applied. The other policies take everything that no decision excludes. */
export async function chooserFor(store: StoreCore, target: ReplayTarget, lineage: Lineage): Promise<Chooser> {
  const byPolicy =
    target.kind === "compensate"
      ? await correctionChooser(store, target, lineage)
      : rebuildChooser(store, lineage.originals);
  return async (messages) => {
    const choices = await byPolicy(messages);
    const repaired = messages.filter((_, i) => choices[i] === "repaired");
    if (repaired.length === 0) return choices;
    // A message that the replay has already taken may have been decided about there.
    const own = await findRecordsOf(store, target, repaired);
    const taken = new Set(repaired.filter((_, i) => own[i] !== undefined));
    return choices.map((choice, i) => (taken.has(messages[i]!) ? "take" : choice));
  };
}

function rebuildChooser(store: StoreCore, originals: readonly Original[]): Chooser {
  return async (messages) => {
    const choices = await choicesByAll(store, originals, messages);
    return messages.map((message) => choices.get(message) ?? "take");
  };
}

/** During a rename, a message is applied under two names. A migration corrects it under only one of them. */
async function correctionChooser(
  store: StoreCore,
  { consumer, of, appliedBy }: ReplayTarget,
  { originals, home }: Lineage,
): Promise<Chooser> {
  const { names } = originals[0]!;
  const migration = consumer.slice(of!.length);
  const others = new Set([...(await otherNames(store, of!)), ...(home ? await otherNames(home, of!) : [])]);
  const twins = [...others].map((name) => name + migration);
  return async (messages) => {
    const records = await recordsOf(store, names, messages);
    const choices = records.map((record, i): Choice => skipReason(messages[i]!, record, appliedBy) ?? "take");
    for (const twin of twins) {
      const known = await findRecordsOf(store, { consumer: twin }, messages);
      const replayed = await findReplayed(store, messages.map(createIdentityDigest(twin)));
      for (const i of choices.keys()) if ((known[i] ?? replayed[i]) !== undefined) choices[i] = "replayed";
    }
    return choices;
  };
}

/** The messages that an earlier run has stored, such as behind another one of their key, and that need a decision. They are not chosen again. */
export async function* repairedBefore(
  store: StoreCore,
  target: ReplayTarget,
  originals: readonly Original[],
): AsyncGenerator<Message> {
  if (target.kind === "compensate" || originals.length === 0) return;
  const stored = readBodies(store, { consumer: target.consumer, condition: isUndecided });
  for await (const some of inGroups(stored, 32)) {
    const readable = some.flatMap(({ received }) => (isRejected(received) ? [] : [received]));
    for (const [message, choice] of await choicesByAll(store, originals, readable))
      if (choice === "repaired") yield message;
  }
}

/** The choice of the first original that knows each message. */
async function choicesByAll(
  store: StoreCore,
  originals: readonly Original[],
  messages: readonly Message[],
): Promise<Map<Message, Choice>> {
  const choices = new Map<Message, Choice>();
  for (const original of originals) {
    const open = messages.filter((message) => !choices.has(message));
    if (open.length === 0) break;
    for (const [message, choice] of await choicesBy(store, original, open)) choices.set(message, choice);
  }
  return choices;
}

/** The choices for those messages that a consumer knows. */
async function choicesBy(
  store: StoreCore,
  { names, places }: Original,
  messages: readonly Message[],
): Promise<readonly (readonly [Message, Choice])[]> {
  const records = await recordsOf(store, names, messages);
  const decided = await Promise.all(places.map((place) => decidedIn(place, messages)));
  return messages.flatMap((message, i) => {
    const choice = choiceOf(
      message,
      records[i],
      decided.flatMap((ofPlace) => ofPlace[i]!),
    );
    return choice === undefined ? [] : [[message, choice] as const];
  });
}

function choiceOf(
  message: Message,
  record: LedgerRecord | undefined,
  decided: readonly Decided[],
): Choice | undefined {
  const was = (what: "repaired" | "discarded"): boolean =>
    decided.some((one) => one[what].some((payload) => hasPayload(message, payload)));
  // The history has a message as it was applied, so after any repair.
  if (notesOf(message)?.history?.appliedBy !== undefined && !skipReason(message, record, undefined))
    return "take";
  if (was("repaired")) return "repaired";
  if (was("discarded") || decided.some(({ isAbandoned }) => isAbandoned))
    return record === undefined ? "stored" : (skipReason(message, record, undefined) ?? "take");
  // A message that only waits here, perhaps for a decision, may have been decided about for the consumer before.
  return record?.applied !== true || decided.some(({ isLate }) => isLate) ? undefined : "take";
}
