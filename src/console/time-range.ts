import type { Steps } from "../store/tally.ts";
import { html, type Html } from "./html.ts";
import { link, type Visit } from "./visit.ts";

/** The time that the charts of the overview cover. */
export interface TimeRange extends Steps {
  readonly id: string;
  readonly name: string;
}

const hour: TimeRange = { id: "1h", name: "60 minutes", steps: 60, stepMinutes: 1 };
const ranges: readonly TimeRange[] = [
  { id: "15m", name: "15 minutes", steps: 15, stepMinutes: 1 },
  hour,
  { id: "6h", name: "6 hours", steps: 72, stepMinutes: 5 },
  { id: "24h", name: "24 hours", steps: 72, stepMinutes: 20 },
  { id: "7d", name: "7 days", steps: 84, stepMinutes: 120 },
];

/** The range that the address names, or the last hour. */
export const rangeOf = ({ query }: Visit): TimeRange =>
  ranges.find(({ id }) => id === query.get("range")) ?? hour;

/** A link to each range. */
export function rangeLinks(visit: Visit): Html {
  const one = (range: TimeRange): Html =>
    html`<a href="${link(visit, "", { range: range.id })}"${range === rangeOf(visit) && html` aria-current="true"`}>${range.name}</a>`;
  return html`<div class="ranges" role="group" aria-label="Time range">${ranges.map(one)}</div>`;
}
