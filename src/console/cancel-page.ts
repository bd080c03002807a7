import { cancelOrStop, type CancelEnd } from "../operate/cancel-effect.ts";
import type { EffectName } from "../operate/effect-results.ts";
import { cancelPath } from "./cancel-button.ts";
import { commandLine, longCommand } from "./command-line.ts";
import { html } from "./html.ts";
import { messagePath, shownId } from "./message.ts";
import { facts, is, type Page } from "./page.ts";
import { short, time } from "./show.ts";
import { link, type Visit } from "./visit.ts";

const answers = {
  cancelled: ["good", "Cancelled", "It has not arrived, and it will not be sent."],
  "may-have-been-sent": [
    "bad",
    "It may have been sent",
    "A relay had it in hand, or an earlier attempt got no clear answer. It is not tried again. Ask the destination whether it arrived.",
  ],
  "already-sent": ["bad", "Too late: it was sent", "The destination has confirmed it. Nothing was changed."],
  "resend-stopped": [
    "good",
    "The resend is stopped",
    "The effect was sent before. It is not sent again, unless a relay is sending it right now.",
  ],
  unknown: ["", "There is no such effect", "It was never requested, or is deleted. Nothing was changed."],
} as const satisfies Record<CancelEnd, unknown>;

function nameIn({ query }: Visit): EffectName & { readonly tenant: string } {
  const part = (name: string): string => query.get(name) ?? "";
  return {
    destination: part("destination"),
    tenant: part("tenant"),
    producer: part("producer"),
    id: part("id"),
  };
}

/** The form that cancels an effect. For one that does not wait, the address of its history. */
export async function cancelPage(visit: Visit): Promise<Page | string> {
  const { admin, me, now } = visit;
  const name = nameIn(visit);
  const { destination, tenant, producer, id } = name;
  const { waiting, state, resend } = (await admin.explain(name))[0]!;
  if (!["ready", "scheduled", "behind", "quarantined"].includes(state) && resend === undefined)
    return messagePath(visit, name);
  const shown = shownId({ ...waiting, ...name }, 200);
  const form = html`<form class="panel alone" method="post" action="${cancelPath(visit, name)}">
${facts([
  ["Destination", destination],
  ["Producer", producer],
  ["Tenant", tenant],
  ["Type", waiting?.type],
  ["Key", waiting?.key],
  ["Due", waiting?.rateLimited ? undefined : waiting?.dueAt && time(waiting.dueAt, now, true)],
])}
<label>Reason, recorded with your name (${me.name}) <input name="why" required maxlength="4096" autocomplete="off"></label>
<div class="row"><button class="main">Cancel this ${resend === undefined ? "effect" : "resend"}</button></div>
${longCommand(commandLine(visit, ["cancel"], { destination, producer, tenant: tenant || undefined, why: "…", "--": id }))}</form>`;
  return {
    title: `Cancel ${short(shown, 60)}`,
    tab: "waiting",
    body: html`<div class="title"><h1>Cancel ${shown}</h1><p>${resend === undefined ? "This cannot be undone: requesting the same id again does not bring the effect back." : "The effect was sent before, so this only stops its resend."} Later effects with its key go on.</p></div>
${me.may === "decide" ? form : html`<p class="dim">You can read here, but not decide.</p>`}`,
  };
}

/** Carries the form out, and says whether it came in time. */
export async function decideCancel(visit: Visit, form: URLSearchParams): Promise<Page> {
  const name = nameIn(visit);
  const answer = await cancelOrStop(visit.store, name, { by: visit.me.name, why: form.get("why") ?? "" });
  const [kind, heading, text] = answers[answer];
  const history = messagePath(visit, name);
  return {
    title: heading,
    tab: "waiting",
    body: html`<div class="title"><p class="dim">${short(name.id, 200)}</p><h1>${heading}</h1><p role="status">${is(kind, text)}</p>
<p><a href="${history}">Its history</a> · <a href="${link(visit, "scheduled", { destination: name.destination })}">Scheduled effects</a></p></div>`,
  };
}
