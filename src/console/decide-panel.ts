import {
  countByRoute,
  countEncoded,
  countSelection,
  encodedText,
  type Counted,
  type Selection,
} from "../store/quarantine/selection.ts";
import { commandLine, longCommand } from "./command-line.ts";
import { exact, html, type Html } from "./html.ts";
import { hiddenFields } from "./selection.ts";
import { count, counted, mostCounted } from "./show.ts";
import { link, type Query, type Visit } from "./visit.ts";

// What is written at this moment may be committed a little later. Without the margin, a set that grows would change after it was counted.
const marginMs = 1_000;

/** What was refused, and the reason that was typed. */
export interface Refused {
  readonly alert: Html;
  readonly status: number;
  readonly why: string;
}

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

/** The form that decides about many entries, exactly as they were counted: it holds their checksum, and the time of the page. */
export async function decidePanel(visit: Visit, subject: Subject, why = ""): Promise<Html> {
  const { store, me, now, path, query } = visit;
  const { filter, ids, listed, about, decidedBy } = subject;
  const panel = (heading: string, more: Html): Html =>
    html`<section class="panel" id="decide"><h2>${heading}</h2>${about}${more}</section>`;
  const until =
    ids === undefined ? new Date(Math.floor((now.getTime() - marginMs) / 1_000) * 1_000) : undefined;
  const selection: Selection = { ...filter, ids: ids ?? listed, until };
  const most = query.get("count") === "all" ? undefined : mostCounted + 1;
  const open = await countSelection(store, selection, { kind: "discard", most });
  if (open.count === most)
    return panel(
      "Decide on all",
      html`<p>There are more than ${count(mostCounted)}. Count them first, which can take some seconds.</p>
<p><a class="button" href="${link(visit, path, { ...filter, count: "all" })}#decide">Count them</a></p>`,
    );
  const encoded = await countEncoded(store, selection);
  const leftOut = html`<p>${encodedText(encoded)}</p>`;
  if (open.count === 0 && encoded > 0) return panel("Change the filter to decide", leftOut);
  if (open.count === 0)
    return decidedBy === undefined
      ? panel("It failed just now", html`<p>Load the page again to decide.</p>`)
      : panel(`${decidedBy} has decided`, html`<p>What is still listed here is on its way.</p>`);
  if (me.may !== "decide")
    return panel(counted(open.count, "message"), html`<p class="dim">You can read here, but not decide.</p>`);
  const kind = filter["code"] === "late" ? "apply" : "retry";
  const retryable = await countSelection(store, selection, { kind });
  const routes = await countByRoute(store, selection, { kind: retryable.count === 0 ? "discard" : kind });
  const seen = {
    until: until?.toISOString(),
    ...fieldsOf("retryable", retryable),
    ...fieldsOf("open", open),
  };
  const flags =
    ids === undefined ? { ...filter, until: seen.until?.replace(".000", ""), expected: retryable.count } : {};
  const words = ["quarantine", "retry", ...(ids ?? []), kind === "apply" ? "--late" : undefined];
  return html`<form class="panel" id="decide" method="post" action="${link(visit, path, { ...filter, id: ids, count: query.get("count") ?? undefined })}" aria-labelledby="decide-title">
<div><h2 id="decide-title">Decide on ${all(open.count)}</h2>${about}${encoded > 0 && leftOut}</div>
${routes.size > 0 && routeList(visit, subject, { routes, retryable: retryable.count })}
${hiddenFields(seen)}
<label>Reason, recorded with your name (${me.name}) <input name="why" value="${exact(why)}" required maxlength="4096" autocomplete="off"></label>
${retryable.count === 0 ? notRetryable(visit, filter) : retryButton(kind, { retryable: retryable.count, open: open.count, routes })}
<details><summary>Discard ${open.count === 1 ? "it" : "them"} instead</summary>
<label>Type ${open.count} to confirm <input name="confirm" inputmode="numeric" maxlength="20" autocomplete="off"></label>
<p><button name="do" value="discard">Discard ${all(open.count)}</button></p></details>
${retryable.count > 0 && longCommand(commandLine(visit, words, { ...flags, why: "…" }))}
</form>`;
}

const all = (number: number): string => (number === 1 ? "it" : `all ${count(number)}`);

const fieldsOf = (name: string, { count, checksum }: Counted): Query => ({
  [name]: String(count),
  [`${name}-checksum`]: checksum,
});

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

function retryButton(kind: "retry" | "apply", { retryable, open, routes }: Numbers): Html {
  // Entries without a route may be among them.
  const only = [...routes].find(([, entries]) => entries === retryable)?.[0];
  const label = `${retryable < open ? `${count(retryable)} of ${count(open)}` : all(open)}${only === undefined ? "" : ` in ${only}`}`;
  return html`<div><button class="main" name="do" value="${kind}">Retry ${label}</button></div>
<p class="dim">${kind === "apply" && "They may have been applied before their ids were deleted. Find out first. "}${retryable < open && `${count(open - retryable)} cannot be retried as they are. `}Later messages with the same key follow in order. If the entries have changed, nothing happens.</p>`;
}

function notRetryable(visit: Visit, filter: Query): Html {
  const { route, code, group } = filter;
  // Only the command can repair a whole group.
  const repair = commandLine(visit, ["quarantine", "repair"], {
    group,
    route,
    "id-from": "header:message-id",
    module: visit.routes && "…",
  });
  return html`<p>They cannot be retried as they are. <a href="${link(visit, "entries", filter)}">Decide one by one</a>, or discard them.</p>
${code === "no-identity" && group !== undefined && longCommand([...repair, "--dry-run"])}`;
}
