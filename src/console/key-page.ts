import { explainKey, keyGaps, type KeyLine } from "../operate/explain-key.ts";
import { historyDenied } from "../operate/show-history.ts";
import { commandLine } from "./command-line.ts";
import { html } from "./html.ts";
import { messagePath, shownId, stateOf } from "./message.ts";
import { bar, empty, is, notice, type Page } from "./page.ts";
import { short, time } from "./show.ts";
import { table, type Row } from "./table.ts";
import { link, placeName, type Visit } from "./visit.ts";

const limit = 100;

/** The messages and effects with a key, as in `inbox explain --key`. */
export async function keyPage(visit: Visit): Promise<Page> {
  const { store, query, now } = visit;
  const [key, tenant] = [query.get("key"), query.get("tenant") ?? undefined];
  if (!key) return notice(400, "Which key?", "The address must name a key.");
  const { lines, hasMore, isHistoryDenied } = await explainKey(store, { key, tenant, limit });
  const hasTenants = lines.some((line) => line.tenant);
  const row = ({ state, ...line }: KeyLine): Row => ({
    cells: [
      line.id === undefined
        ? html`<a href="${link(visit, `entry/${line.entry}`)}">Entry ${line.entry}</a>`
        : html`<a href="${messagePath(visit, line)}">${shownId(line, 60)}</a>${line.messageId !== undefined && html`<small>${line.requestedBy === "message" ? "Caused by" : "In the transaction of"} ${short(line.messageId, 60)}</small>`}`,
      state === "ignored" ? is("", "Ignored") : stateOf({ ...line, state }),
      placeName(line),
      ...(hasTenants
        ? [
            line.tenant
              ? html`<a href="${link(visit, "key", { key, tenant: line.tenant })}">${short(line.tenant, 60)}</a>`
              : "–",
          ]
        : []),
      short(line.type ?? "–", 60),
      time(line.at, now, true),
    ],
  });
  return {
    title: `Key ${short(key, 60)}`,
    body: html`<div class="title"><p class="dim">Key</p><h1>${short(key, 200)}</h1><p class="dim">${isHistoryDenied ? historyDenied : keyGaps}</p></div>
${hasMore && html`<p role="status">There may be older ones. See <a href="${link(visit, "history", { key, tenant })}">the history</a>, or run the command with <code>--limit</code>.</p>`}
${table({
  heading: bar("Oldest first", commandLine(visit, ["explain"], { key, tenant })),
  columns: {
    "Message or effect": "",
    State: "",
    For: "",
    ...(hasTenants && { Tenant: "" }),
    Type: "",
    Time: "n",
  },
  rows: lines.map(row),
  none: empty("Nothing is stored with this key."),
})}`,
  };
}
