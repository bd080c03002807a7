import {
  errorPlaceOf,
  isDerivedEffectId,
  isOnlyIgnored,
  resendTexts,
  waitsOnlyForPause,
  type Explanation,
  type MessageState,
} from "../operate/explain.ts";
import type { Found } from "../operate/find.ts";
import { historyDenied, unreadableTexts, type ShownOpened } from "../operate/show-history.ts";
import { cancelButton } from "./cancel-button.ts";
import { commandLine } from "./command-line.ts";
import { html, type Html } from "./html.ts";
import { lifeOf, type Moment } from "./life.ts";
import { bar, empty, facts, is, notice, type Page } from "./page.ts";
import { payloadView } from "./payload-view.ts";
import { duration, short, time } from "./show.ts";
import { link, queueIn, type Visit } from "./visit.ts";
import type { EffectCause } from "../operate/effect-causes.ts";
import { pauseEnd, type HoldingPause } from "../operate/holding-pauses.ts";
import { pauseLink } from "./pause-link.ts";
import { effectName, labelsOf, type Labels } from "../operate/effect-name.ts";
import { shownKeys } from "../operate/idempotency-keys.ts";
import { waitingBody } from "../store/explain/waiting-body.ts";
import { isPastLifetime } from "../operate/past-lifetime.ts";

type Named = Pick<Found, "consumer" | "destination" | "tenant" | "producer" | "id">;

/** The address of a message or an effect. */
export const messagePath = (visit: Visit, { consumer, destination, tenant, producer, id }: Named): string =>
  link(visit, "message", { consumer, destination, tenant: tenant === "" ? undefined : tenant, producer, id });

/** The id of a message or an effect for people. See `effectName`. */
export function shownId({ destination, id = "", type, key }: Named & Labels, most: number): string {
  if (destination === undefined || !isDerivedEffectId(id)) return short(id, most);
  const name = short(effectName(id, { type, key }), most);
  return type || key ? name : `${name} to ${destination}`;
}

/** A link to everything with a key. */
export const keyLink = (visit: Visit, key: string, most = 60): Html =>
  html`<a href="${link(visit, "key", { key })}">${short(key, most)}</a>`;

/** A link to the page of a tenant, or a dash for none. */
export const tenantLink = (visit: Visit, tenant: string | undefined, most = 60): Html | string =>
  tenant ? html`<a href="${link(visit, "tenant", { tenant })}">${short(tenant, most)}</a>` : "–";

const states: Readonly<Record<MessageState, readonly ["" | "good" | "wait" | "bad", string]>> = {
  applied: ["good", "Applied"],
  superseded: ["good", "Skipped, because a newer version was applied, or its timer was changed"],
  sent: ["good", "Delivered"],
  ready: ["wait", "Waiting"],
  scheduled: ["wait", "Waiting for its next attempt"],
  behind: ["wait", "Waiting for an earlier message"],
  quarantined: ["bad", "Needs a decision"],
  discarded: ["", "Discarded"],
  failed: ["bad", "Failed, and not stored: the broker delivers it again"],
  expired: ["bad", "Not sent in time"],
  cancelled: ["", "Cancelled"],
  ambiguous: ["bad", "Expired or cancelled, but it may have arrived: ask the destination"],
  unknown: ["", "Unknown: it never arrived, or its id was deleted"],
};

/** Everything that happened to one message or effect, and what it waits for. */
export async function message(visit: Visit): Promise<Page> {
  const { admin, query, now } = visit;
  const [id, producer, tenant] = ["id", "producer", "tenant"].map((name) => query.get(name) ?? undefined);
  const queue = queueIn(query);
  const isNamed = (queue.consumer ?? queue.destination) !== undefined;
  const [one] =
    isNamed && id !== undefined && producer !== undefined
      ? await admin.explain({ ...queue, id, producer, tenant })
      : [];
  if (one === undefined)
    return notice(
      400,
      "Which message?",
      "The address must name a consumer or destination, a producer and an id.",
    );
  const { consumer, destination, ledger, waiting, openEntries, effects, content, history = [] } = one;
  const { effectHistory = [] } = one;
  const ended = effectHistory.at(-1);
  const kept = history.at(-1) ?? ended;
  const named = { ...one, ...labelsOf(one) };
  const hasExpired = isPastLifetime(waiting);
  const canResend = ended?.outcome === "sent" && !ended.erased && one.resend === undefined;
  const hasFailed = waiting?.error !== undefined && waiting.code !== "handler-deferred";
  const button = (text: string, path: string): Html | false =>
    visit.me.may === "decide" &&
    html`<p><a class="button" href="${link(visit, path, { consumer, destination, producer: one.producer, tenant: one.tenant, id: one.id })}">${text}</a></p>`;
  const explained = commandLine(visit, ["explain"], {
    "--": one.id,
    consumer,
    destination,
    producer,
    tenant: one.tenant || undefined,
  });
  return {
    title: shownId(named, 60),
    body: html`<div class="title">
<p class="dim">${destination === undefined ? "Message" : `Effect to ${destination}`}</p>
<h1>${shownId(named, 200)}</h1>
<p>${isOnlyIgnored(one) ? is("", "Ignored: no handler took it, or its handler returned ignored(…), so another copy can still be applied") : stateOf(one)}</p>
${openEntries.map((entry) => html`<p>${is("bad", "")}<a href="${link(visit, `entry/${entry}`)}">Decide on entry ${entry}</a></p>`)}
${hasExpired ? html`<p>Its lifetime ended at ${time(waiting!.expiresAt!, now, true)}, so no relay will send it.</p>` : one.pauses?.map((pause) => pauseText(visit, pause))}
${waiting !== undefined && !hasExpired && !waitsOnlyForPause(one) && html`<p>${waitText(visit, one)}</p>`}
${hasFailed && html`<p>Last error: <code>${short(waiting.error, 4_000)}</code></p>`}
${one.causedBy && causeText(visit, one.causedBy)}
${(waiting !== undefined || one.inBundle) && destination !== undefined && html`<p>${cancelButton(visit, { ...one, destination })}</p>`}
${hasFailed && consumer !== undefined && waiting.state !== "behind" && button("Give up…", "give-up")}
${canResend && button("Resend…", "resend")}
</div>
<div class="split">
<div class="stack"><section>${bar("What happened", explained)}
<ol class="life">${lifeOf(visit, one).map((moment) => momentItem(moment, now))}</ol></section>
${content && payloadPart(content, "Payload")}
${history.map((row) => payloadPart(row, history.length > 1 || content !== undefined ? `Payload that ${row.route} ${row.outcome}` : "Payload"))}
${effectHistory.map((row) => payloadPart(row, effectHistory.length > 1 || content !== undefined ? `Payload in the history (${row.outcome})` : "Payload"))}
${kept === undefined && ["applied", "sent"].includes(one.state) && html`<p class="dim">${one.historyDenied === true ? historyDenied : html`Its payload is not kept. Only the option <code>history</code> keeps a payload, and only for the time that it names.`}</p>`}</div>
<aside class="stack">
${effects.length > 0 && (await effectTable(visit, effects))}
${facts([
  ["Consumer", consumer],
  ["Route", one.route],
  ["Destination", destination],
  ["Id", shownId(one, Infinity) === one.id ? undefined : one.id],
  ["Producer", one.producer],
  ["Tenant", one.tenant && tenantLink(visit, one.tenant, Infinity)],
  ...shownKeys(one.idempotencyKeys).map(
    ([name, key]) => [name.replace(/^(?!effect\.)./, (first) => first.toUpperCase()), key] as const,
  ),
  ["Key", named.key && keyLink(visit, named.key, Infinity)],
  ["Type", named.type],
  ["Time", kept?.time],
  ["Origin", ledger?.origin ?? (content ?? kept)?.body?.origin],
  ["Topic", (content ?? kept)?.body?.topic],
  ["Error thrown at", errorPlaceOf(one)],
  ["Ignored copy", one.ignoredAt?.toISOString()],
  ["Handler", ledger?.handlerVersion ?? kept?.handlerVersion],
])}
</aside></div>`,
  };
}

/** Where a message or an effect stands. */
export function stateOf(
  one: Pick<Explanation, "state"> & Partial<Pick<Explanation, "pauses" | "resend" | "waiting">>,
): Html {
  const { state, pauses, resend, waiting } = one;
  if (resend !== undefined)
    return is(resend === "waiting" ? "wait" : "bad", `Delivered, and ${resendTexts[resend]}`);
  if (isPastLifetime(waiting)) return is(...states.expired);
  return pauses === undefined || state === "failed"
    ? is(...states[state])
    : is("wait", "Waiting for the end of a pause");
}

function pauseText(visit: Visit, pause: HoldingPause): Html {
  const isHere = pause.schema === visit.store.schema;
  return html`<p>It waits for ${pauseEnd(pause)}${!isHere && ` in the schema ${pause.schema}`}. ${short(pause.by, 100)} paused it: “${short(pause.why, 500)}”${isHere && pauseLink(visit, pause, true)}</p>`;
}

function causeText(visit: Visit, causes: readonly EffectCause[]): Html {
  const links = causes.map(
    (cause, at) => html`${at > 0 && ", "}<a href="${messagePath(visit, cause)}">${short(cause.id, 100)}</a>`,
  );
  return html`<p>${causes[0]?.requestedBy === "message" ? "Caused by the message" : "Requested in the transaction that applied"} ${links}.</p>`;
}

/** A row for each destination, with the state of each effect. */
async function effectTable(visit: Visit, effects: readonly Explanation[]): Promise<Html> {
  const bundled = new Map<Explanation, Labels | undefined>();
  for (const effect of effects)
    if (effect.inBundle) bundled.set(effect, await waitingBody(visit.store, effect));
  const line = (effect: Explanation): Html => {
    const { id, attempts } = effect;
    const { type, key } = bundled.get(effect) ?? labelsOf(effect);
    const status = attempts.at(-1)?.status;
    return html`<p><a href="${messagePath(visit, effect)}">${short(effectName(id, { type, key }), 60)}</a>${!isDerivedEffectId(id) && type !== undefined && `, ${short(type, 60)}`}<br>${stateOf(effect)}${status !== undefined && html` <span class="dim">(${status})</span>`}</p>`;
  };
  const rows = [...Map.groupBy(effects, ({ destination }) => destination)].map(
    ([destination, own]) => html`<tr><th scope="row">${destination}</th><td>${own.map(line)}</td></tr>`,
  );
  const areOwn = effects.every(({ requestedBy }) => requestedBy === "message");
  return html`<table><caption>${bar(areOwn ? "Its effects" : "Effects of its transaction")}</caption><tbody>${rows}</tbody></table>`;
}

function payloadPart({ body, unreadable }: ShownOpened, title: string): Html {
  const heading = bar(title);
  if (body === undefined)
    return html`<section>${heading}${empty("The payload cannot be shown.", unreadableTexts[unreadable!])}</section>`;
  const headers = Object.entries(body.headers)
    .slice(0, 50)
    .map(([name, value]) => [short(name, 60), short(value)] as const);
  return html`<section>${heading}${payloadView(body.payload)}</section>
${headers.length > 0 && html`<section>${bar("Headers")}${facts(headers)}</section>`}`;
}

function momentItem({ at, kind, what, more, gapMs }: Moment, now: Date): Html {
  const gap = html`<li class="gap"><span></span><i></i><div><b>${duration(gapMs)}</b></div></li>`;
  return html`${gapMs !== undefined && gap}<li class="${kind}">${time(at, now, true)}<i></i><div><b>${what}</b>${more !== undefined && html`<br><span class="dim">${more}</span>`}</div></li>`;
}

/** What it waits for, as a link where there is something to look at. */
function waitText(visit: Visit, { consumer, destination, tenant, waitsFor, waiting }: Explanation): Html {
  const { headId: id, headProducer: producer, headEntry, running, dueAt } = waiting!;
  const to =
    headEntry === undefined
      ? messagePath(visit, { consumer, destination, tenant, producer, id })
      : link(visit, `entry/${headEntry}`);
  const head = html`<a href="${to}">${short(id ?? `entry ${headEntry}`, 100)}</a>`;
  switch (waitsFor) {
    case "decision":
      return html`It waits until someone decides about ${head}, which has the same key.`;
    case "key":
      return html`It waits for ${head}, which has the same key.`;
    case "schedule":
      return html`Its next attempt is at ${dueAt && time(dueAt, visit.now, true)}.`;
    case "rate-limit":
      return html`It waits for the rate limit of its tenant.`;
    case "slot":
      return html`A process is working on it, or one that died has not been replaced yet.`;
    case "worker":
    case undefined:
      if (running) return html`It is processed next.`;
      return html`${destination === undefined ? "No process of this consumer is running." : "No relay sends to this destination."} Start one.`;
  }
}
