import { formerIdentityOf } from "../../message/former-identity.ts";
import { identityDigest } from "../../message/identity.ts";
import type { Message } from "../../message/message.ts";
import { hasPayload } from "../../message/same-payload.ts";
import type { StoreCore } from "../../store/connection.ts";
import {
  findDecided,
  findRepairedWaiting,
  lineageOf,
  type Decided,
  type RepairedMessage,
} from "../../store/replay/find-decisions.ts";
import { findRecordsOf, type LedgerRecord } from "../../store/replay/find-records.ts";
import type { ReplayTarget } from "./policy.ts";

/**
 * Why a message is left out. `unknown`: the original consumer never took it, or its id is deleted. `stored`: the original consumer has
 * it, and has not applied it. `other-payload`: it was applied with another payload. `other-version`: it was applied by a handler version
 * that is not corrected. A rebuild and a projection only leave out what someone has discarded.
 */
export type SkipReason = "unknown" | "stored" | "other-payload" | "other-version";

/** What a replay does with a message. `repaired`: the original has applied a repair of it, whose body is not kept. */
export type Choice = "take" | "repaired" | SkipReason;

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

/** A correction takes what the original consumer has applied. The other policies take everything that no decision excludes. */
export async function chooserFor(store: StoreCore, target: ReplayTarget): Promise<Chooser> {
  const { kind, of, appliedBy } = target;
  if (kind === "compensate" && of !== undefined) {
    return async (messages) =>
      (await findRecordsOf(store, { consumer: of }, messages)).map(
        (record, i) => skipReason(messages[i]!, record, appliedBy) ?? "take",
      );
  }
  // What one version has left out, only the version before it knows.
  const lineage = of === undefined ? [] : await lineageOf(store, of);
  return async (messages) => {
    const choices = new Map<Message, Choice>();
    for (const consumer of lineage) {
      const open = messages.filter((message) => !choices.has(message));
      if (open.length === 0) break;
      for (const [message, choice] of await choicesBy(store, consumer, open)) choices.set(message, choice);
    }
    const repaired = messages.filter((message) => choices.get(message) === "repaired");
    // A message that the replay has already taken may have been decided about there.
    const own = repaired.length === 0 ? [] : await findRecordsOf(store, target, repaired);
    for (const [i, record] of own.entries()) if (record !== undefined) choices.delete(repaired[i]!);
    return messages.map((message) => choices.get(message) ?? "take");
  };
}

/** The repaired messages that an earlier run has stored, such as behind another one of their key. They are not chosen again. */
export const repairedBefore = async (
  store: StoreCore,
  { kind, of, consumer }: ReplayTarget,
): Promise<readonly RepairedMessage[]> =>
  kind === "compensate" || of === undefined
    ? []
    : findRepairedWaiting(store, consumer, await lineageOf(store, of));

/** The choices for those messages that a consumer knows. */
async function choicesBy(
  store: StoreCore,
  consumer: string,
  messages: readonly Message[],
): Promise<readonly (readonly [Message, Choice])[]> {
  const records = await findRecordsOf(store, { consumer }, messages);
  const digests = messages.flatMap((message) =>
    [message, formerIdentityOf(message) ?? message].map((identity) => identityDigest(consumer, identity)),
  );
  const decided = await findDecided(store, digests);
  return messages.flatMap((message, i) => {
    const choice = choiceOf(message, records[i], decided.slice(2 * i, 2 * i + 2));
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
  if (was("repaired")) return "repaired";
  if (was("discarded") || decided.some(({ isAbandoned }) => isAbandoned))
    return record === undefined ? "stored" : (skipReason(message, record, undefined) ?? "take");
  return record === undefined || decided.some(({ isLate }) => isLate) ? undefined : "take";
}
