import { checkedDecider } from "../operate/decider.ts";
import { retryNow } from "../store/queue/list-waiting.ts";
import { tryDestinationNow } from "../store/workers/report.ts";
import { decisionForm } from "./form.ts";
import { html } from "./html.ts";
import { notice, type Page } from "./page.ts";
import { short } from "./show.ts";
import { link, type Visit } from "./visit.ts";

const whatHappens =
  "Within a few seconds, the relays stop backing off and send again, even if the destination asked them to wait. Scheduled calls do so at their next call. If it still fails, they back off again. Effects with a delay keep waiting. If someone has paused the destination, it stays paused.";

const noRelay = (destination: string): Page =>
  notice(
    409,
    `No relay sends to ${destination}`,
    "Nothing happened. Start one: it tries the destination at once.",
  );

/** The form that ends the pause of a destination. */
export function tryPage(visit: Visit): Page {
  const { query, queues } = visit;
  const destination = query.get("destination") ?? "";
  const tenant = query.get("tenant") || undefined;
  const queue = queues.find((row) => row.destination === destination);
  if (queue === undefined || (queue.workers === 0 && queue.pausedForMs === undefined))
    return noRelay(destination);
  return {
    title: `Try ${destination}`,
    tab: "",
    body: html`<div class="title"><h1>Try ${destination} now${tenant && ` for ${short(tenant, 60)}`}</h1><p>${whatHappens}</p>
${!tenant && queue.error !== undefined && html`<p class="dim">Last error: <code>${short(queue.error, 500)}</code></p>`}</div>
${decisionForm(visit, { action: link(visit, "try", { destination, tenant }), label: "Try now" })}`,
  };
}

/** Carries the form out, and returns the address of the overview, or of the tenant's page. */
export async function decideTry(visit: Visit, form: URLSearchParams): Promise<Page | string> {
  const destination = visit.query.get("destination") ?? "";
  const decider = checkedDecider({ by: visit.me.name, why: form.get("why") ?? "" });
  const tenant = visit.query.get("tenant");
  if (tenant) {
    await visit.admin.retryNow({ destination, tenant }, decider);
    return link(visit, "tenant", { tenant, tried: destination });
  }
  const asked = await tryDestinationNow(visit.store, destination, decider);
  // A running relay makes the failed effects due. A scheduled call only sees that the backoff has ended.
  if (asked && !visit.queues.some((row) => row.destination === destination && row.workers > 0))
    await retryNow(visit.store, { destination });
  return asked ? link(visit, "", { tried: destination }) : noRelay(destination);
}
