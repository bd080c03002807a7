// What an operator finds in quarantine, and after a replay.
import type { QuarantineRow } from "transactional-inbox";
import type { ReplayPolicy } from "transactional-inbox/replay";
import { consumer } from "../protocol.ts";
import type { Booking } from "../world/database.ts";
import type { Journal, Sent } from "../world/journal.ts";

/** Call it before the entries are checked: a conflict is listed before the late entry that explains it. */
export function noteLate(
  journal: Journal,
  rows: readonly Pick<QuarantineRow, "code" | "consumer" | "messageId">[],
): void {
  for (const row of rows)
    if (row.code === "late" && row.consumer === consumer) journal.late.add(row.messageId!);
}

/** Checks that a message had a reason to go to quarantine. */
export function checkQuarantined(
  journal: Journal,
  { body: { id, nature }, role, decision }: Sent,
  { code, error }: Pick<QuarantineRow, "code" | "error">,
): void {
  const reasons: Record<string, boolean> = {
    // After an id was deleted, the payload that comes first keeps it.
    "payload-conflict": role === "conflict" || decision?.kind === "repair" || journal.late.has(id),
    "no-identity": role === "nameless",
    "handler-rejected": nature === "poison",
    "attempts-exhausted": journal.failed.has(id) || journal.cuts > 0,
    // A process that is silent for longer than its lease counts as dead.
    crashed: journal.deaths + journal.cuts + journal.stalls > 0,
    late: journal.forgettings > 0,
  };
  if (!reasons[code])
    journal.violate("only what cannot be processed goes to quarantine", `${code}: ${error}`, id);
  if (role === "original") journal.quarantined.add(id);
  if (code === "attempts-exhausted" && nature === "sound") journal.exhausted.add(id);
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

export function checkReplay(journal: Journal, { by, kind, messages, before, after }: Replayed): void {
  // docs/replay.md: a correction leaves out a message whose id is deleted. The decision about it is gone with the id.
  const hasForgotten = journal.deletedIds > 0;
  if (hasForgotten && kind === "compensate") return;
  for (const { body, decision } of messages) {
    const row = after.find((one) => one.by === by && one.id === body.id);
    const wasApplied = before.some((one) => one.by === consumer && one.id === body.id);
    if (row === undefined && decision === undefined && wasApplied)
      journal.violate("a replay applies what the consumer has applied", `${by} left it out`, body.id);
    if (row === undefined || decision === undefined || hasForgotten) continue;
    // docs/replay.md: purging an entry forgets its repair. A correction still compares the payloads.
    if (decision.kind === "repair" && decision.isPurged && kind !== "compensate") continue;
    if (decision.kind === "discard" || row.amount !== decision.amount)
      journal.violate(
        "decisions hold in a replay",
        `${by} booked ${row.amount} after the ${decision.kind}`,
        body.id,
      );
  }
}
