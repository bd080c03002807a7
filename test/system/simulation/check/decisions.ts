// What an operator finds in quarantine, and after a replay.
import type { QuarantineRow } from "transactional-inbox";
import type { ReplayPolicy } from "transactional-inbox/replay";
import { consumer, maxAttempts, type EffectBody } from "../protocol.ts";
import type { Booking } from "../world/database.ts";
import { effectName, type Journal, type Sent } from "../world/journal.ts";
import {
  cameLate,
  crashesOfOthers,
  falseCrash,
  forgotten,
  leftOutOfReplay,
  unseenAttempts,
  wasUnreadable,
} from "./excuses.ts";
import type { View } from "./view.ts";

/** Call it before the entries are checked: a conflict is listed before the late entry that explains it. */
export function noteLate(
  journal: Journal,
  rows: readonly Pick<QuarantineRow, "code" | "consumer" | "messageId">[],
): void {
  for (const { messageId } of rows.filter((row) => row.code === "late" && row.consumer === consumer))
    if (!journal.events.some(({ kind, subject }) => kind === "late" && subject === messageId))
      journal.record({ kind: "late", subject: messageId! });
}

/** Checks that a message had a reason to go to quarantine. */
export function checkQuarantined(
  { journal, setup }: Pick<View, "journal" | "setup">,
  message: Sent,
  { code, error, consumer: name }: Pick<QuarantineRow, "code" | "error"> & Partial<QuarantineRow>,
): void {
  const {
    body: { id, nature },
    role,
    decision,
  } = message;
  const unseen = unseenAttempts(journal, message).length;
  const isGivenUp = journal.givenUpOn.has(id);
  // docs/advanced/many-schemas.md: the default schema knows only the payloads that it keeps, so a conflict may get there before a copy.
  const isKeptCopy =
    name?.includes("@") === true &&
    [...journal.sent.values()].some((other) => other.role === "conflict" && other.body.id === id);
  const reasons: Record<string, boolean> = {
    "payload-conflict":
      role === "conflict" ||
      decision?.kind === "repair" ||
      cameLate(journal, message).length > 0 ||
      isKeptCopy,
    "no-identity": role === "nameless",
    malformed: wasUnreadable(journal, message).length > 0,
    "handler-rejected": nature === "poison",
    "attempts-exhausted":
      (journal.failed.get(id) ?? 0) + unseen >= (setup.maxElapsedMs || isGivenUp ? 1 : maxAttempts),
    crashed:
      nature === "deadly" ||
      [falseCrash, crashesOfOthers].some((excuse) => excuse(journal, message).length > 0),
    late: forgotten(journal, message).length > 0,
    // Without ids, a duplicate runs the handler again, which then asks for an effect that the application has taken back.
    "effect-conflict":
      setup.protect === "idempotent" && journal.changes.some(({ effect }) => effect.of === id),
  };
  journal.expect(
    "only what cannot be processed goes to quarantine",
    reasons[code] === true,
    `${code}: ${error}`,
    id,
  );
  if (role === "original") journal.record({ kind: "quarantined", subject: id });
  if (code === "attempts-exhausted" && nature === "sound" && !isGivenUp && unseen === 0)
    journal.exhausted.add(id);
}

/** Checks that an effect counts as refused only if it was. */
export function checkRefused(
  journal: Journal,
  effect: EffectBody,
  { code }: Pick<QuarantineRow, "code">,
): void {
  if (code !== "destination-refused") return;
  const name = effectName(effect);
  const isRefused = journal.calls.some((call) => effectName(call.effect) === name && call.status === 400);
  journal.expect("only what a destination does not take goes to quarantine", isRefused, name, effect.of);
}

/** A replay that has ended. */
export interface Replayed {
  /** The name under which it books. */
  readonly by: string;
  readonly kind: ReplayPolicy["kind"];
  /** What its source held. */
  readonly messages: readonly Sent[];
  /** The business table before and after it. */
  readonly before: readonly Booking[];
  readonly after: readonly Booking[];
}

export function checkReplay(journal: Journal, replayed: Replayed): void {
  const { by, messages, before, after } = replayed;
  const rowOf = (rows: readonly Booking[], who: string, { body }: Sent): Booking | undefined =>
    rows.find((row) => row.by === who && row.id === body.id);
  for (const message of messages) {
    const {
      body: { id },
      decision,
    } = message;
    // An earlier run of the replay came before the decision.
    if (rowOf(before, by, message) !== undefined) continue;
    const row = rowOf(after, by, message);
    const isExcused = leftOutOfReplay(journal, replayed, message).length > 0;
    if (decision?.kind === "discard")
      journal.expect("a replay leaves out what was discarded", row === undefined, `${by} booked it`, id);
    else if (decision?.kind === "repair" && row !== undefined)
      journal.expect(
        "a replay applies only the repair",
        row.amount === decision.amount,
        `${by} booked ${row.amount}`,
        id,
      );
    // docs/operations/replay.md: a correction leaves out a message that was applied with another payload.
    else if (decision?.kind === "repair" && replayed.kind === "compensate") continue;
    else if (rowOf(before, consumer, message) !== undefined && !isExcused)
      journal.expect(
        "a replay applies what the consumer has applied",
        row !== undefined,
        `${by} left it out`,
        id,
      );
  }
}
