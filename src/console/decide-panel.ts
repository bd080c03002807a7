import { shownItem } from "../operate/shown-set.ts";
import {
  countByRoute,
  countEncoded,
  encodedText,
  selectedIds,
  type Selection,
} from "../store/quarantine/selection.ts";
import { risks, unansweredIds } from "../store/quarantine/unanswered.ts";
import { commandLine, longCommand } from "./command-line.ts";
import { decisionForm, type DecisionForm } from "./form.ts";
import { html, type Html } from "./html.ts";
import { count, counted, mostCounted } from "./show.ts";
import { link, type Query, type Visit } from "./visit.ts";

/** The entries that a panel decides about. */
export interface Subject {
  readonly filter: Query;
  /** Those that someone has selected. */
  readonly ids?: readonly string[] | undefined;
  /** All entries of the filter, if they fit on one page. Counting only these saves a scan for each count, as with a rare route. */
  readonly listed?: readonly string[] | undefined;
  /** Describes them. */
  readonly about: Html;
  /** Who has decided about the newest one, if that is still being carried out. */
  readonly decidedBy: string | undefined;
}

/** The forms that retry or discard exactly the entries that they count. */
export async function decidePanel(visit: Visit, subject: Subject, why = ""): Promise<Html> {
  const { store, me, now, path, query } = visit;
  const { filter, ids, listed, about, decidedBy } = subject;
  const panel = (heading: string, more: Html): Html =>
    html`<section class="panel" id="decide" aria-labelledby="decide-title"><div><h2 id="decide-title">${heading}</h2>${about}</div>${more}</section>`;
  const selection: Selection = { ...filter, ids: ids ?? listed };
  const most = query.get("count") === "all" ? undefined : mostCounted + 1;
  const open = await selectedIds(store, selection, { kind: "discard", most });
  if (open.length === most)
    return panel(
      "Decide on all",
      html`<p>There are more than ${count(mostCounted)}. Count them first, which can take some seconds.</p>
<p><a class="button" href="${link(visit, path, { ...filter, count: "all" })}#decide">Count them</a></p>`,
    );
  const encoded = await countEncoded(store, selection);
  const leftOut = html`<p>${encodedText(encoded)}</p>`;
  if (open.length === 0 && encoded > 0) return panel("Change the filter to decide", leftOut);
  if (open.length === 0)
    return panel(
      `${decidedBy ?? "Someone"} has decided`,
      html`<p>What is still listed here is on its way.</p>`,
    );
  if (me.may !== "decide")
    return panel(
      counted(open.length, "message"),
      html`<p class="dim">You can read here, but not decide.</p>`,
    );
  const kind = filter["code"] === "late" ? "apply" : "retry";
  const unanswered = await unansweredIds(store, { ...filter, ids: open }, { kind });
  const fitting = without(await selectedIds(store, { ...filter, ids: open }, { kind }), unanswered);
  const [retryable, routed] = [fitting.length, fitting.length > 0 ? fitting : open];
  const routes = await countByRoute(store, { ...filter, ids: routed }, { kind: "discard" });
  const action = link(visit, path, { ...filter, id: ids, count: query.get("count") ?? undefined });
  const formFor = (entries: readonly string[], form: Omit<DecisionForm, "action">): Html => {
    const shown = { items: new Set(entries.map((id) => shownItem(id))), count: entries.length };
    return decisionForm(visit, { ...form, action, shown, why, isInner: true });
  };
  const flags = ids === undefined ? { ...filter, until: now.toISOString(), expected: retryable } : {};
  const words = ["quarantine", "retry", ...(ids ?? []), kind === "apply" ? "--late" : undefined];
  const command = commandLine(visit, words, { ...flags, why: "…" });
  const retry = retryTexts(kind, { retryable, open: open.length, routes });
  const doubtful = await unansweredIds(store, { ...filter, ids: open }, { kind: "discard" });
  const certain = without(open, doubtful);
  const discarding = { kind: "discard", asksNumber: true };
  const some = doubtful.length === 0 ? all(open.length) : `${count(certain.length)} of ${count(open.length)}`;
  const discard = html`${certain.length > 0 && formFor(certain, { ...discarding, label: `Discard ${some}` })}
${doubtful.length > 0 && formFor(doubtful, { ...discarding, label: `Discard ${count(doubtful.length)} that did not arrive`, about: askFirst(doubtful.length, risks.discard) })}`;
  return panel(
    `Decide on ${all(open.length)}`,
    html`${encoded > 0 && leftOut}${routes.size > 0 && routeList(visit, subject, { routes, retryable })}
${retryable > 0 ? formFor(fitting, { ...retry, kind, command }) : unanswered.length === 0 && notRetryable(visit, subject)}
${unanswered.length > 0 && formFor(unanswered, { kind, label: `Retry ${count(unanswered.length)} that did not arrive`, about: askFirst(unanswered.length, risks.retry) })}
<details><summary>Discard ${open.length === 1 ? "it" : "them"} instead</summary>${discard}</details>`,
  );
}

const without = (ids: readonly string[], others: readonly string[]): readonly string[] => [
  ...new Set(ids).difference(new Set(others)),
];

const askFirst = (effects: number, risk: string): Html =>
  html`<p>${counted(effects, "effect")} may have arrived. ${risk} Ask the destination about each. If an effect has arrived, settle it on its own page first.</p>
<label class="pick"><input type="checkbox" name="not-arrived" required> ${effects === 1 ? "It has not arrived" : "None of them has arrived"}</label>`;

const all = (number: number): string => (number === 1 ? "it" : `all ${count(number)}`);

/** Says which handlers a retry runs. One cause can have entries of several routes, so each links to its own. */
function routeList(
  visit: Visit,
  { filter, ids }: Subject,
  { routes, retryable }: Omit<Numbers, "open">,
): Html {
  const item = ([route, entries]: readonly [string, number]): Html =>
    html`<li><b>${route}</b>: ${counted(entries, "message")}${routes.size > 1 && html` <a href="${link(visit, "entries", { ...filter, route, id: ids })}" aria-label="Decide on only these: ${route}">Decide on only these</a>`}</li>`;
  const which = routes.size === 1 ? "this route" : "these routes";
  return html`<div><p>${retryable > 0 ? `Retry runs the ${routes.size === 1 ? "handler" : "handlers"} of ${which}:` : `They belong to ${which}:`}</p><ul class="routes">${[...routes].map(item)}</ul></div>`;
}

interface Numbers {
  readonly retryable: number;
  readonly open: number;
  readonly routes: ReadonlyMap<string, number>;
}

function retryTexts(
  kind: "retry" | "apply",
  { retryable, open, routes }: Numbers,
): Pick<DecisionForm, "label" | "about"> {
  // Entries without a route may be among them.
  const only = [...routes].find(([, entries]) => entries === retryable)?.[0];
  const label = `${retryable < open ? `${count(retryable)} of ${count(open)}` : all(open)}${only === undefined ? "" : ` in ${only}`}`;
  const about = html`<p class="dim">${kind === "apply" && "They may have been applied before their ids were deleted. Find out first. "}${retryable < open && `${count(open - retryable)} cannot be retried as they are. `}Later messages with the same key follow in order.</p>`;
  return { label: `Retry ${label}`, about };
}

function notRetryable(visit: Visit, { filter, ids }: Subject): Html {
  const { route, code, group } = filter;
  // Only the command can repair a whole group.
  const repair = commandLine(visit, ["quarantine", "repair"], {
    group,
    route,
    "id-from": "header:message-id",
    module: visit.routes && "…",
  });
  return html`<p>They cannot be retried as they are. <a href="${link(visit, "entries", { ...filter, id: ids })}">Decide one by one</a>, or discard them.</p>
${code === "no-identity" && group !== undefined && longCommand([...repair, "--dry-run"])}`;
}
