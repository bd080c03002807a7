import { cancelOrStop, type CancelEnd } from "../operate/cancel-effect.ts";
import type { EffectName } from "../operate/effect-results.ts";
import { shownItem, type ShownSet } from "../operate/shown-set.ts";
import type { WaitingRow } from "../store/queue/list-waiting.ts";
import { readStored } from "../store/queue/scan-waiting.ts";
import { cancelPath } from "./cancel-button.ts";
import { commandLine } from "./command-line.ts";
import { decisionForm, readConfirmation, type Refused } from "./form.ts";
import { html } from "./html.ts";
import { messagePath, shownId } from "./message.ts";
import type { FormAnswer } from "./once.ts";
import { facts, notice, type Page } from "./page.ts";
import { short, time } from "./show.ts";
import { link, type Visit } from "./visit.ts";

const answers = {
  cancelled: ["Cancelled", "It has not arrived, and it will not be sent."],
  "may-have-been-sent": [
    "It may have been sent",
    "A relay had it in hand, or an earlier attempt got no clear answer. It is not tried again. Ask the destination whether it arrived.",
  ],
  "already-sent": ["Too late: it was sent", "The destination has confirmed it. Nothing was changed."],
  "resend-stopped": [
    "The resend is stopped",
    "The effect was sent before. It is not sent again, unless a relay is sending it right now.",
  ],
  unknown: ["There is no such effect", "It was never requested, or is deleted. Nothing was changed."],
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

/** The effect as it waits now. A replacement makes another item of it. */
async function itemOf({ store }: Visit, waiting: WaitingRow | undefined): Promise<ShownSet> {
  for await (const row of readStored(store, waiting === undefined ? [] : [waiting]))
    return new Set([shownItem(0, row.revision)]);
  return new Set([shownItem(0)]);
}

/** The form that cancels an effect. For one that does not wait, the address of its history. */
export async function cancelPage(visit: Visit, refused?: Refused): Promise<Page | string> {
  const { admin, now } = visit;
  const name = nameIn(visit);
  const { destination, tenant, producer, id } = name;
  const { waiting, state, resend } = (await admin.explain(name))[0]!;
  if (!["ready", "scheduled", "behind", "quarantined"].includes(state) && resend === undefined)
    return messagePath(visit, name);
  const shown = shownId({ ...waiting, ...name }, 200);
  const form = decisionForm(visit, {
    action: cancelPath(visit, name),
    label: `Cancel this ${resend === undefined ? "effect" : "resend"}`,
    shown: { items: await itemOf(visit, waiting), count: 1 },
    why: refused?.why,
    about: facts([
      ["Destination", destination],
      ["Producer", producer],
      ["Tenant", tenant],
      ["Type", waiting?.type],
      ["Key", waiting?.key],
      ["Due", waiting?.rateLimited ? undefined : waiting?.dueAt && time(waiting.dueAt, now, true)],
    ]),
    command: commandLine(visit, ["cancel"], {
      destination,
      producer,
      tenant: tenant || undefined,
      why: "…",
      "--": id,
    }),
  });
  return {
    title: `Cancel ${short(shown, 60)}`,
    tab: "waiting",
    body: html`<div class="title"><h1>Cancel ${shown}</h1><p>${resend === undefined ? "This cannot be undone: requesting the same id again does not bring the effect back." : "The effect was sent before, so this only stops its resend."} Later effects with its key go on.</p></div>
${refused?.alert}${form}`,
  };
}

/** Carries the form out, and says whether it came in time. */
export async function decideCancel(visit: Visit, form: URLSearchParams): Promise<FormAnswer> {
  const name = nameIn(visit);
  const { waiting } = (await visit.admin.explain(name))[0]!;
  const preview = async (refused: Refused): Promise<Page> => {
    const page = await cancelPage(visit, refused);
    return typeof page === "string"
      ? notice(400, "Nothing was changed", "The effect no longer waits.")
      : page;
  };
  const confirmed = await readConfirmation(visit, form, { asksNumber: false, preview });
  if ("body" in confirmed) return confirmed;
  if (waiting !== undefined && confirmed.shownOf(await itemOf(visit, waiting)).size === 0)
    return {
      heading: "Nothing was cancelled",
      notes: ["The effect was replaced or repaired after your preview."],
      links: {},
    };
  const answer = await cancelOrStop(visit.store, name, confirmed.decider);
  const [heading, text] = answers[answer];
  const scheduled = link(visit, "scheduled", { destination: name.destination });
  return {
    heading,
    notes: [text],
    links: { "Its history": messagePath(visit, name), "Scheduled effects": scheduled },
  };
}
