import { likelyCauseOf } from "../doctor/route-checks.ts";
import type { ConsumerState } from "../store/consumer-states.ts";
import { groupHistory } from "../store/quarantine/group-history.ts";
import type { QuarantineGroup } from "../store/quarantine/list-quarantine.ts";
import { openGroups } from "../store/quarantine/open-groups.ts";
import { nextWaiting } from "../store/queue/next-waiting.ts";
import type { PausedPart } from "../store/queue/part-pauses.ts";
import { refusalsOf, type RouteTraffic } from "../store/queue/route-traffic.ts";
import { failureChart } from "./chart.ts";
import { routesOf } from "./entries.ts";
import { html, type Html } from "./html.ts";
import { pauseTitle } from "./pause-table.ts";
import { clock, counted, duration, mostCounted, shape, short } from "./show.ts";
import { link, waitingIn, type Visit } from "./visit.ts";

const steps = 48;
const shortestChartMs = 300_000;

/** The one thing that needs somebody most, if there is any. Refused requests may be lost, so they come first. A handler that fails now comes before older failures. */
export async function headline(
  visit: Visit,
  states: readonly ConsumerState[],
  refusing: readonly RouteTraffic[],
): Promise<Html | undefined> {
  if (refusing[0] !== undefined) return refuses(visit, refusing[0]);
  for (const now of states.filter(({ state }) => state === "failing")) {
    const next = await nextWaiting(visit.store, { consumer: now.consumer }, 5);
    const error = next.find((row) => row.state === "scheduled" && row.error !== undefined)?.error;
    if (error !== undefined) return failing(visit, now, error);
  }
  const [worst] = await openGroups(visit.store, { limit: 200, most: mostCounted + 1 });
  if (worst !== undefined) return quarantined(visit, worst);
  const withoutQueue = states.find(({ state }) => state === "failing");
  return withoutQueue && title(failingText(withoutQueue), "Its log has the errors.");
}

/** The headline if nothing is wrong but a pause. */
export const pauseHeadline = (pause: PausedPart): Html => title(pauseTitle(pause), pauseText(pause));

/** Who paused something, when and why. */
export const pauseText = ({ by, why, pausedMs }: PausedPart): string =>
  `${short(by, 60)} paused it ${duration(pausedMs)} ago: “${short(why, 500)}”`;

const title = (heading: string, text: string): Html =>
  html`<div class="title"><h1>${heading}</h1><p>${text}</p></div>`;

function failingText({ consumer, failingRoutes = [] }: ConsumerState): string {
  if (failingRoutes.length === 0) return `${consumer} is failing`;
  const names = short(failingRoutes.join(", "), 120);
  return failingRoutes.length === 1
    ? `The route ${names} of ${consumer} is failing`
    : `The routes ${names} of ${consumer} are failing`;
}

function refuses(visit: Visit, row: RouteTraffic): Html {
  const { consumer, route, lastTakenMs } = row;
  return html`<section class="alarm" aria-labelledby="alarm">
<div><h1 id="alarm">The route ${route} of ${consumer} refuses every request</h1><p><code>${row.refusing}</code></p></div>
<p>Likely cause: ${likelyCauseOf(row)}. It refused ${counted(refusalsOf(row), "request")} in 24 hours${lastTakenMs !== undefined && `, and last took a message ${duration(lastTakenMs)} ago`}.</p>
<a class="button" href="${link(visit, "consumer", { consumer })}">See the routes</a>
</section>`;
}

function failing(visit: Visit, now: ConsumerState, error: string): Html {
  const { consumer, failingRoutes } = now;
  // Another route may have applied the last message.
  const lastAppliedMs = failingRoutes === undefined ? now.lastAppliedMs : undefined;
  const queue = visit.queues.find((row) => row.consumer === consumer);
  return html`<section class="alarm" aria-labelledby="alarm">
<div><h1 id="alarm">${failingText(now)}</h1><p><code>${short(error, 300)}</code></p></div>
<p>${lastAppliedMs !== undefined && `Last applied ${duration(lastAppliedMs)} ago. `}Waiting messages go on by themselves when the handler works again.</p>
<a class="button" href="${link(visit, "waiting", { consumer })}">See ${counted(queue === undefined ? 0 : waitingIn(queue), "waiting message", mostCounted)}</a>
</section>`;
}

async function quarantined(visit: Visit, group: QuarantineGroup): Promise<Html> {
  const { consumer, destination, code, error, firstFailedAt, lastFailedAt } = group;
  const { store, now, queues } = visit;
  const many = counted(group.count, consumer === undefined ? "effect" : "message", mostCounted);
  const behind =
    queues.find((row) => row.consumer === consumer && row.destination === destination)?.behind ?? 0;
  const spanMs = Math.max(shortestChartMs, 1.1 * (now.getTime() - firstFailedAt.getTime()));
  const failures = await groupHistory(store, group, { steps, stepMs: spanMs / steps });
  return html`<section class="alarm" aria-labelledby="alarm">
<div>
<h1 id="alarm">${many} ${consumer === undefined ? "were refused by" : "failed in"} ${consumer ?? destination}</h1>
<p><code>${shape(error)}</code></p>
<p>${group.routes && `${group.routes.length === 1 ? "Route" : "Routes"}: ${routesOf(group)}. `}First at ${clock(firstFailedAt, now)}, last at ${clock(lastFailedAt, now)}. ${behind > 0 && `In all, ${counted(behind, "later message", mostCounted)} ${behind === 1 ? "waits" : "wait"} behind failed ones.`}</p>
</div>
<figure>${failureChart(failures, "Failures with this cause over time")}
<figcaption><span>${duration(spanMs)} ago</span>${group.count > mostCounted && html`<span>the last 5,000</span>`}<span>now</span></figcaption></figure>
<a class="button" href="${link(visit, "problems", { consumer, destination, code, group: group.group })}">Review ${many}</a>
</section>`;
}
