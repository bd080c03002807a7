import { checkConsumer } from "../operate/pause-consumer.ts";
import { findPart, otherPauses, turnAwayText } from "../operate/pause-part.ts";
import {
  isSamePart,
  partName,
  partWords,
  type Pausable,
  type PausedPart,
} from "../store/queue/part-pauses.ts";
import { listPaused } from "../store/queue/pauses.ts";
import { commandLine } from "./command-line.ts";
import { decisionForm } from "./form.ts";
import { pauseText } from "./headline.ts";
import { html } from "./html.ts";
import type { FormAnswer } from "./once.ts";
import { notice, type Page } from "./page.ts";
import { hiddenFields } from "./selection.ts";
import { link, type Visit } from "./visit.ts";

const whereTheyWait =
  "New messages wait at the broker. Webhooks are stored. A route whose callers act on its answer, as with keepFailed: false, answers 503 and stores nothing.";

const whatHappens = {
  consumer: `Within two seconds, no process starts a handler any more. ${whereTheyWait} The pause lasts until someone resumes the consumer.`,
  route: `Within two seconds, no process starts the handler of this route any more, and the other routes go on. ${whereTheyWait} The pause lasts until someone resumes the route.`,
  destination:
    "Within two seconds, no relay sends to this destination any more. Handlers go on, and their effects wait in order. The pause lasts until someone resumes the destination.",
};

/** What the address names: a consumer's name, or a part. */
function namedIn({ query }: Visit): string | Pausable {
  const [consumer, route, destination] = ["consumer", "route", "destination"].map(
    (name) => query.get(name) ?? undefined,
  );
  return (route ?? destination) === undefined ? (consumer ?? "") : { consumer, route, destination };
}

/** Tells a pause from a later one by someone else, or with another reason. */
const markOf = (pause: PausedPart): string => encodeURIComponent(`${pause.by}: ${pause.why}`);

async function readPart(visit: Visit): Promise<{ part: Pausable; pause: PausedPart | undefined }> {
  const { store, admin } = visit;
  const named = namedIn(visit);
  const isWhole = typeof named === "string";
  if (isWhole) await checkConsumer(store, named);
  const part = isWhole ? { consumer: named } : await findPart(store, named);
  const pauses = await (isWhole ? listPaused(store) : admin.pausedParts());
  return { part, pause: pauses.find((one) => isSamePart(one, part)) };
}

/** The form that pauses or resumes a consumer, a route or a destination. */
export async function pausePage(visit: Visit): Promise<Page> {
  const { store } = visit;
  const { part, pause } = await readPart(visit);
  const [kind, verb] = pause === undefined ? (["pause", "Pause"] as const) : (["resume", "Resume"] as const);
  const title = `${verb} ${partName(part, String)}`;
  const what = whatHappens[part.route ? "route" : part.destination ? "destination" : "consumer"];
  const warning = await turnAwayText(store, part);
  const others = pause === undefined ? [] : await otherPauses(store, part);
  const command = commandLine(visit, [kind, ...partWords(part)], { why: "…" });
  return {
    title,
    tab: "",
    body: html`<div class="title"><h1>${title}</h1><p>${pause === undefined ? what : pauseText(pause)}</p>
${warning !== undefined && html`<p role="alert"><b>${warning}</b></p>`}
${others.length > 0 && html`<p>Also paused: ${others.join("; ")}. Each pause needs its own resume.</p>`}</div>
${decisionForm(visit, { action: link(visit, "pause", { ...part }), label: verb, kind, command, about: html`${hiddenFields({ mark: pause && markOf(pause) })}` })}`,
  };
}

/** Carries the form out. A resume only ends the pause that its form has shown. */
export async function decidePause(visit: Visit, form: URLSearchParams): Promise<FormAnswer> {
  const kind = form.get("do");
  if (kind !== "pause" && kind !== "resume")
    return notice(400, "Nothing happened", "The form is incomplete. Load the page again.");
  const { part, pause } = await readPart(visit);
  if (kind === "resume" && pause !== undefined && form.get("mark") !== markOf(pause))
    return notice(409, "Nothing was resumed", `This is another pause. ${pauseText(pause)}`);
  const isFirst = await visit.admin[kind](namedIn(visit), { by: visit.me.name, why: form.get("why") ?? "" });
  const heading = `${isFirst ? "You" : "Someone has already"} ${kind}d ${partName(part, String)}`;
  return { heading, notes: [], links: { "What is paused now": link(visit, "") } };
}
