import { checkConsumer } from "../operate/pause-consumer.ts";
import { listPaused } from "../store/queue/pauses.ts";
import { commandLine, longCommand } from "./command-line.ts";
import { pauseText } from "./headline.ts";
import { html } from "./html.ts";
import { notice, type Page } from "./page.ts";
import { link, type Visit } from "./visit.ts";

const whatHappens =
  "Within two seconds, no process starts a handler any more. New messages wait at the broker, and callers are told to deliver them again. The pause lasts until someone resumes the consumer.";

/** The form that pauses or resumes a consumer. */
export async function pausePage(visit: Visit): Promise<Page> {
  const { store, query, me } = visit;
  const consumer = query.get("consumer") ?? "";
  await checkConsumer(store, consumer);
  const pause = (await listPaused(store)).find((one) => one.consumer === consumer);
  const [kind, verb] = pause === undefined ? ["pause", "Pause"] : ["resume", "Resume"];
  const form = html`<form class="panel alone" method="post" action="${link(visit, "pause", { consumer })}">
<label>Reason, recorded with your name (${me.name}) <input name="why" required maxlength="4096" autocomplete="off"></label>
<div class="row"><button class="main" name="do" value="${kind}">${verb}</button></div>
${longCommand(commandLine(visit, [kind, consumer], { why: "…" }))}</form>`;
  return {
    title: `${verb} ${consumer}`,
    tab: "",
    body: html`<div class="title"><h1>${verb} ${consumer}</h1><p>${pause === undefined ? whatHappens : pauseText(pause)}</p></div>
${me.may === "decide" ? form : html`<p class="dim">You can read here, but not decide.</p>`}`,
  };
}

/** Carries the form out, and returns the address of the overview. */
export async function decidePause(visit: Visit, form: URLSearchParams): Promise<Page | string> {
  const kind = form.get("do");
  if (kind !== "pause" && kind !== "resume")
    return notice(400, "Nothing happened", "The form is incomplete. Load the page again.");
  await visit.admin[kind](visit.query.get("consumer") ?? "", {
    by: visit.me.name,
    why: form.get("why") ?? "",
  });
  return link(visit, "");
}
