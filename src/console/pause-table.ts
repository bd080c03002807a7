import type { ConsumerState } from "../store/consumer-states.ts";
import { partName, type PausedPart } from "../store/queue/part-pauses.ts";
import { html, type Html } from "./html.ts";
import { bar, is } from "./page.ts";
import { pauseLink } from "./pause-link.ts";
import { duration, short } from "./show.ts";
import { table } from "./table.ts";
import type { Visit } from "./visit.ts";

/** The pauses of whole consumers, and then those of routes and destinations. */
export const allPauses = (
  states: readonly ConsumerState[],
  parts: readonly PausedPart[],
): readonly PausedPart[] => [...states.flatMap(({ pause }) => pause ?? []), ...parts];

/** Such as "The route refunds of shop is paused". */
export function pauseTitle(pause: PausedPart): string {
  const name = partName(pause, String);
  return `${(pause.route ?? pause.destination) === undefined ? name : name.replace("the", "The")} is paused`;
}

/** A line for each pause, if there are any. */
export const pauseTable = (visit: Visit, pauses: readonly PausedPart[]): Html | false =>
  table({
    heading: bar("Pauses"),
    columns: { What: "", Why: "words", By: "", When: "" },
    rows: pauses.map((pause) => ({
      cells: [
        is("wait", pauseTitle(pause)),
        short(pause.why, 500),
        short(pause.by, 60),
        html`${duration(pause.pausedMs)} ago${pauseLink(visit, pause, true)}`,
      ],
    })),
  });
