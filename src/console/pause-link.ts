import type { Pausable } from "../store/queue/part-pauses.ts";
import { html, type Html } from "./html.ts";
import { link, type Visit } from "./visit.ts";

/** The link to the form that pauses or resumes a consumer, a route or a destination. Nothing for someone who may only read. */
export function pauseLink(
  visit: Visit,
  { consumer, route, destination }: Pausable,
  isPaused: boolean,
): Html | false {
  const verb = isPaused ? "Resume" : "Pause";
  const to = link(visit, "pause", { consumer, route, destination });
  return (
    visit.me.may === "decide" &&
    html` <a class="action" href="${to}" aria-label="${verb} ${destination ?? route ?? consumer}">${verb}</a>`
  );
}
