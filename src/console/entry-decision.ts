import { describeFate } from "../operate/describe-fate.ts";
import type { ShownEntry } from "../operate/show-entry.ts";
import type { Fate } from "../store/quarantine/fate.ts";
import { diffTable, pairTable } from "./diff-table.ts";
import { html, type Html } from "./html.ts";
import { is } from "./page.ts";
import { short, time } from "./show.ts";
import { link, type Visit } from "./visit.ts";
import { holdingPauses } from "../operate/holding-pauses.ts";

/** For so long after a decision, the page looks every second. */
const soonMs = 60_000;

const kinds = {
  unread: "wait",
  waiting: "wait",
  failed: "bad",
  copy: "bad",
  alike: "bad",
  done: "good",
} as const;

/** What became of the message after the decision. The script refreshes it. */
export async function fateLine(
  visit: Visit,
  shown: ShownEntry,
  fate: Fate | undefined,
): Promise<Html | undefined> {
  const pausesOf = await holdingPauses(visit.store, shown);
  const text = fate && describeFate(shown, fate, pausesOf(shown));
  if (fate === undefined || text === undefined) return undefined;
  const { now } = visit;
  const kind = fate.is in kinds ? kinds[fate.is as keyof typeof kinds] : "";
  const isSoon = fate.is === "waiting" && now.getTime() - shown.decidedAt!.getTime() < soonMs;
  const detail =
    fate.is === "failed"
      ? html`<a href="${link(visit, `entry/${fate.nextId}`)}">See entry ${fate.nextId}</a>`
      : html`${fate.is === "done" && time(fate.doneAt!, now)} ${fate.is === "unread" && `${fate.retriedBy} retried it. `}${text.detail}`;
  return html`<p class="fate"${isSoon && html` data-soon`}>${is(kind, text.state)} <span class="dim">${detail}</span></p>`;
}

/** Who has decided what, and why. */
export function decisionPanel(
  { now }: Visit,
  { status, decision, decidedBy, decidedAt, why }: ShownEntry,
): Html {
  const verb = decision === "retry" ? "retried" : decision === "settle" ? "settled" : status;
  return html`<section class="panel"><h2>${decidedBy} ${verb} it</h2><p>“${why}”</p><p class="dim">${decidedAt && time(decidedAt, now)}</p></section>`;
}

/** What a repair has changed: the payload, the id and the headers. */
export function repairPart(
  { status, body, repaired, messageId, producer }: ShownEntry,
  fate: Fate | undefined,
): Html | false {
  if (status !== "repaired") return false;
  const sides = ["As it arrived", "After the repair"] as const;
  const [before, after] = [body?.headers ?? {}, repaired?.headers ?? body?.headers ?? {}];
  const pairs: readonly (readonly [name: string, before: string | undefined, after: string | undefined])[] = [
    ["id", messageId, fate?.newId ?? messageId],
    ["producer", producer, fate?.newProducer ?? producer],
    ...Object.keys({ ...before, ...after }).map(
      (name) => [`header ${name}`, before[name], after[name]] as const,
    ),
  ];
  const named = (name: string, value: string | undefined): string | undefined =>
    value === undefined ? undefined : `${short(name, 60)}: ${short(value)}`;
  const changed = pairs
    .filter(([, old, fresh]) => old !== fresh)
    .slice(0, 50)
    .map(([name, old, fresh]) => [named(name, old), named(name, fresh), true] as const);
  return html`${diffTable("What the repair changed in the payload", repaired?.diff ?? "The repaired payload is no longer kept.", sides)}
${changed.length > 0 && pairTable("What else it changed", changed, sides)}`;
}
