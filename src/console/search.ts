import { allNames, effectSentAs } from "../operate/explain.ts";
import { find, type Found } from "../operate/find.ts";
import { historyDenied, historyGaps, ifAllowed } from "../operate/show-history.ts";
import { mostFound } from "../store/explain/find-traces.ts";
import { hasMoreRows } from "../store/explain/has-more-rows.ts";
import { isStoredName } from "../store/explain/stored-name.ts";
import { html } from "./html.ts";
import { messagePath, shownId, tenantLink } from "./message.ts";
import { bar, empty, notice, type Page } from "./page.ts";
import { capital, counted, short } from "./show.ts";
import { table } from "./table.ts";
import { link, placeName, type Visit } from "./visit.ts";
import { waitingGaps } from "../operate/search-waiting.ts";

/** What an id or a text leads to. A single result is shown at once. */
export async function search(visit: Visit): Promise<Page | string> {
  const { admin, store, redaction, query } = visit;
  const text = query.get("q")?.trim() ?? "";
  if (text === "") return notice(400, "What are you looking for?", "Type an id, or a text in a payload.");
  const sentAs = await effectSentAs(store, { id: text });
  if (sentAs !== undefined) return messagePath(visit, sentAs);
  const isLarge = async (): Promise<boolean> =>
    (await hasMoreRows(store, "ledger")) || (await ifAllowed(hasMoreRows(store, "inbox_history"))) === true;
  const everywhere = query.get("everywhere") !== null || !(await isLarge());
  const named = everywhere ? await allNames(store, text, {}) : [];
  const { found: quickly, stored, history } = await find(store, redaction, text);
  // Last, because these know their entries in quarantine.
  const found: readonly Found[] = [...named, ...quickly];
  const entry = /^\d{1,19}$/.test(text) ? await admin.show(text) : undefined;
  const decided = entry?.status === "open" ? undefined : entry?.status;
  const all: readonly Found[] =
    entry === undefined ? found : [...found, { ...entry, id: undefined, entry: text }];
  const ofDigest = all.length === 0 && (await effectSentAs(store, { id: `sha256-${text}` }));
  if (ofDigest) return messagePath(visit, ofDigest);
  const places = all.map((one) => {
    const isNamed = one.id !== undefined && one.producer !== undefined;
    const to = isNamed ? messagePath(visit, one) : link(visit, `entry/${one.entry}`);
    const name = html`<a href="${to}">${isNamed ? shownId(one, 100) : `Entry ${one.entry}`}</a>`;
    const outcome = (one.entry === text ? decided : undefined) ?? (one.entry && "in quarantine");
    const state = capital(outcome ?? one.outcome ?? one.effectOutcome ?? "");
    const queue = placeName(one);
    return { to, cells: [name, queue, tenantLink(visit, one.tenant), one.producer ?? "–", state] };
  });
  // Two payloads of one message are at one address.
  const rows = [...new Map(places.map((place) => [place.to, place])).values()];
  // Tenants often use the same ids, and the quick search finds only their newest stored messages.
  const mayBeShared = !everywhere && found.some(({ tenant }) => tenant);
  const ofStored = [
    ...(stored.timedOut ? ["The time ran out, so some were not searched."] : []),
    ...waitingGaps({ unsearched: stored.unsearched }),
  ];
  const leftOut = [
    ...ofStored.map((gap) => `Waiting or in quarantine: ${gap}`),
    ...(history === undefined ? [] : historyGaps(history)).map((gap) => `History: ${gap}`),
  ];
  const gaps = history === undefined ? [...leftOut, historyDenied] : leftOut;
  // One result for a text must not look like the only one if something has not been searched.
  const isCertain = leftOut.length === 0 || all[0]?.id === text;
  const isTenant =
    everywhere && (await isStoredName([store], { kind: "tenant", name: text, inLedger: true }));
  const tenantPath = link(visit, "tenant", { tenant: text });
  if (rows.length === 0 && isTenant && isCertain) return tenantPath;
  if (rows.length === 1 && !mayBeShared && isCertain && !isTenant) return rows[0]!.to;
  const nothing =
    everywhere && gaps.length === 0
      ? empty(
          "No table has this id. Nothing that waits, is in quarantine or is in the history has this text.",
          "Applied messages and sent effects keep their payloads only in a history.",
        )
      : empty("It is not among those that were searched.");
  return {
    title: text,
    body: html`<div class="title"><p class="dim">Search</p><h1>${rows.length === 0 ? "Nothing found for" : `${counted(rows.length, "result")} for`} ${short(text, 100)}</h1>
${(isTenant || !everywhere) && html`<p>${isTenant ? "A tenant has this name:" : "If this is the name of a tenant:"} <a href="${tenantPath}">open its page</a>.</p>`}</div>
${rows.length === 0 ? nothing : table({ heading: bar("Messages and effects"), columns: { Message: "", For: "", Tenant: "", Producer: "", State: "" }, rows })}
${gaps.map((gap) => html`<p>${gap}</p>`)}
${redaction.namesParts && html`<p class="dim">Hidden fields are not searched.</p>`}
${stored.timedOut && html`<p><a href="${link(visit, "waiting", { text })}">Search what waits for this text</a>, one consumer or destination at a time.</p>`}
${history?.next !== undefined && html`<p><a href="${link(visit, "history", { text })}">Search more of the history for this text</a>, or <a href="${link(visit, "key", { key: text })}">for this key</a>.</p>`}
${rows.length >= mostFound && html`<p>There may be more. To see those of one tenant, run <code>inbox explain</code> with <code>--tenant</code>.</p>`}
${!everywhere && html`<p>Among applied messages, this looked for the id only under the producers of the last hours. ${mayBeShared && "Other tenants may have this id too. "}<a href="${link(visit, "search", { q: text, everywhere: "yes" })}">Search all tables for this id</a>, which can take some seconds.</p>`}`,
  };
}
