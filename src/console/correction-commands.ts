import { ifAllowed } from "../operate/show-history.ts";
import { historySources, historySourcesOf, type HistoryFilter } from "../store/history/find-history.ts";
import { routeOf } from "../store/history/history-row.ts";
import { homeName } from "../store/many-schemas/schema-stores.ts";
import { readRouteNames } from "../store/queue/route-names.ts";
import { lineageOf } from "../store/replay/find-decisions.ts";
import { commandBlock, commandLine } from "./command-line.ts";
import { html, type Html } from "./html.ts";
import type { Visit } from "./visit.ts";

type PageFilter = HistoryFilter & { readonly text?: string | undefined };

interface Route {
  readonly consumer: string;
  readonly route: string;
}

/** Shows the `replay run` commands that select the applied messages of a filter, or says why no command can. */
export async function correctionCommands(visit: Visit, filter: PageFilter): Promise<Html> {
  const routes = await routesOf(visit, filter);
  const reason = whyNotByFlags(visit, filter) ?? (await whyNotByNames(visit, filter, routes));
  return html`<details class="command"><summary>Correct these messages</summary>
${reason === undefined ? commands(visit, filter, routes) : html`<p>No replay selects exactly these messages. ${reason}</p>`}</details>`;
}

async function routesOf({ store }: Visit, filter: PageFilter): Promise<readonly Route[]> {
  const names = await readRouteNames(store);
  const sources = await historySourcesOf(store, filter);
  const routes = sources.map((one) => ({ consumer: one.consumer, route: routeOf(names, one) }));
  return [...new Map(routes.map((one) => [JSON.stringify(one), one])).values()];
}

function whyNotByFlags({ store, schemasPath }: Visit, filter: PageFilter): string | undefined {
  const lacking = (["text", "key", "tenant", "producer", "messageId"] as const).filter(
    (name) => filter[name] !== undefined,
  );
  if (lacking.length > 0)
    return `A replay cannot filter by ${lacking.join(" or ").replace("messageId", "id")}. Filter only by route, type and time, and let your handler skip the other messages.`;
  if (filter.outcome === "ignored")
    return 'A correction takes only applied messages. For ignored messages, use "inbox history apply".';
  if (schemasPath !== undefined && store.schema === homeName)
    return "A replay runs in the schema of a tenant. Open the history there.";
  return undefined;
}

/** A replay reads the history under all names of a route and of its consumer, which the page may not do. */
async function whyNotByNames(
  { store }: Visit,
  filter: PageFilter,
  routes: readonly Route[],
): Promise<string | undefined> {
  const renamed = routes.find(({ route }) => route !== (filter.route ?? route));
  if (renamed !== undefined) return `The route is now called ${renamed.route}. Filter by that name.`;
  const kept = new Set((await historySources(store)).map(({ consumer }) => consumer));
  for (const consumer of new Set(routes.map((one) => one.consumer))) {
    const lineage = await ifAllowed(lineageOf(store, consumer, undefined));
    if (lineage === undefined) return "This database role may not read the consumer's former names.";
    const former = lineage[0]?.find((name) => name !== consumer && kept.has(name));
    if (former !== undefined)
      return `A replay of ${consumer} also reads the history of its former name, ${former}.`;
  }
  return undefined;
}

function commands(visit: Visit, { type, since, until, outcome }: PageFilter, routes: readonly Route[]): Html {
  // Messages that are applied after the page was shown may be right already.
  const end = until !== undefined && until < visit.now ? until : visit.now;
  const lines = routes.map(({ consumer, route }) =>
    commandLine(visit, ["replay", "run", "HANDLER", "--history", "--dry-run"], {
      module: "MODULE",
      compensate: "NAME",
      of: consumer,
      route,
      type,
      from: since?.toISOString(),
      until: end.toISOString(),
    }),
  );
  return html`<p>${lines.length > 1 ? "A replay runs one route. Together, these commands count" : "This command counts"} the applied messages that match the filter now, on all pages.${outcome === undefined && " A correction cannot take ignored messages."}</p>
${lines.map(commandBlock)}
<p>Fill in the correcting HANDLER, the consumer's MODULE, and a NAME for the correction. To run it, replace <code>--dry-run</code> with <code>--at-most</code> and <code>--why</code>.</p>`;
}
