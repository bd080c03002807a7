// What the product must report while a fault lasts, and must not report otherwise.
import type { Stuck } from "transactional-inbox";
import { consumer, isForLater } from "../protocol.ts";
import { isCall } from "../setup.ts";
import { isOut } from "../world/destinations.ts";
import type { Missing } from "../world/world.ts";
import { heldLines, lineOf } from "./effects.ts";
import { isOurDisk, isRepeatUnseen } from "./excuses.ts";
import { openMessages, type View } from "./view.ts";

/** What the product says about itself. */
export interface Reports {
  readonly findings: readonly { readonly code: string; readonly problem: string }[];
  readonly stuck: readonly Stuck[];
}

/** Finds something that waits for a person or a repair, and that the product does not report. */
export function unreported(view: View, { findings, stuck }: Reports): Missing {
  const { setup, entries, paused, broken, journal, owed, moods } = view;
  const codes = [...(entries.length > 0 ? ["quarantine-open"] : []), ...(paused ? ["consumer-paused"] : [])];
  const code = codes.find((one) => !findings.some((finding) => finding.code === one));
  if (code !== undefined) return { detail: `the doctor does not find ${code}` };

  const isStuck = stuck.some((one) => one.consumer === consumer);
  if (paused && isStuck) return { detail: "a paused consumer counts as stuck" };
  // docs/operations/findings.md: only `ids()` remembers a message that waits for its sender.
  const isSeen = (way: string): boolean => setup.protect === "ids" || !isCall(way);
  const failing = (broken && !paused ? openMessages(view) : []).find(
    ({ body, role, way }) => role === "original" && journal.failed.has(body.id) && isSeen(way),
  );
  if (
    failing !== undefined &&
    !stuck.some((one) => one.consumer === consumer && ["attempt", "sender"].includes(one.waitsFor))
  )
    return {
      id: failing.body.id,
      detail: `${failing.body.id} keeps failing, and nothing is listed as failing`,
    };

  const held = heldLines(entries);
  const unsent = owed.find(
    ({ effect, key, outcome }) =>
      outcome === "waiting" &&
      !isForLater(effect) &&
      isOut(moods[effect.destination]) &&
      !held.has(lineOf(effect, key)) &&
      !stuck.some(({ destination }) => destination === effect.destination),
  );
  if (unsent === undefined) return undefined;
  const { destination, of } = unsent.effect;
  return { id: of, detail: `${destination} is ${moods[destination]}, and nothing is stuck` };
}

/** Finds anything that the product reports although all is done. */
export function falseAlarm(view: Pick<View, "journal" | "pauses">, { findings, stuck }: Reports): Missing {
  const finding = findings.find(({ code }) => !isOurDisk(code) && !isRepeatUnseen(view, code));
  if (finding !== undefined)
    return { detail: `the doctor finds ${finding.code}: ${finding.problem.replaceAll(/\d+/g, "N")}` };
  const [one] = stuck;
  return one && { detail: `${one.consumer ?? one.destination} is stuck, and waits for ${one.waitsFor}` };
}
