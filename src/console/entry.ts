import type { DryRun } from "../inbox/calls/dry-run.ts";
import { isOwn } from "../message/hidden.ts";
import { shownDiff, type ShownEntry } from "../operate/show-entry.ts";
import { fateOf } from "../store/quarantine/fate.ts";
import { countBehind } from "../store/queue/count-behind.ts";
import { mayHaveArrived } from "../store/quarantine/may-have-arrived.ts";
import { isInDoubt } from "../operate/settle-effect.ts";
import { commandLine, longCommand } from "./command-line.ts";
import { diffTable } from "./diff-table.ts";
import { dryRunResult } from "./dry-run-result.ts";
import { decisionPanel, fateLine, repairPart } from "./entry-decision.ts";
import { formId } from "./form.ts";
import { exact, html, type Html } from "./html.ts";
import { messagePath, shownId } from "./message.ts";
import { bar, empty, facts, is, notice, type Page } from "./page.ts";
import { editable } from "./payload-form.ts";
import { payloadView } from "./payload-view.ts";
import { settleForms } from "./settle-forms.ts";
import { clock, counted, problem, short, time } from "./show.ts";
import { link, routesFor, type Visit } from "./visit.ts";

const mostBehind = 1_000;

/** What a form has sent and what came of it, to be shown again. */
export interface Sent {
  readonly form: URLSearchParams;
  readonly alert?: Html;
  readonly tried?: DryRun | undefined;
  readonly diff?: string;
  readonly status?: number;
}

/** What the forms of a page depend on. */
interface Forms {
  readonly sent: Sent | undefined;
  /** Whether settling is the only decision that can end the entry. */
  readonly mustBeSettled: boolean;
}

/** One entry: its payload, what is known about it, and the form that decides. */
export async function entry(visit: Visit, id: string, sent?: Sent): Promise<Page> {
  const shown = await visit.admin.show(id);
  if (shown === undefined) return notice(404, `There is no entry ${id}`, "It was deleted, or never existed.");
  const { consumer, destination, messageId, code, error, status } = shown;
  const fate = await fateOf(visit.store, id);
  const name = messageId === undefined ? `Entry ${id}` : shownId({ ...shown, id: messageId }, 100);
  const mustBeSettled = fate?.mustBeSettled === true;
  return {
    title: name,
    tab: "problems",
    status: sent?.status,
    body: html`<div class="title">
<p class="dim"><a href="${link(visit, "problems", { consumer, destination, code, group: shown.group })}">Problems</a> / ${shown.route !== undefined && html`<a href="${link(visit, "entries", { consumer, route: shown.route })}">${shown.route}</a> / `}Entry ${id}</p>
<h1>${name}</h1>
<div data-live="fate">${(await fateLine(visit, shown, fate)) ?? html`<p>${is("bad", problem(code))}</p>`}</div>
<p>${status !== "open" && html`<span class="dim">Before the decision:</span> `}<code class="${status === "open" ? "bad" : "dim"}">${short(error, 4_000)}</code></p>
</div>
${sent?.alert}
<div class="split"><div class="stack">
${fate?.is === "undecided" && (await otherPayload(visit, shown))}
${repairPart(shown, fate)}
${payloadPart(visit, shown, { sent, mustBeSettled })}
${sent?.diff !== undefined && diffTable("What you changed", sent.diff, ["As it arrived", "As you wrote it"])}
${sent?.tried && dryRunResult(sent.tried)}
</div>
<aside class="stack">${status === "open" ? await decidePart(visit, shown, { sent, mustBeSettled }) : decisionPanel(visit, shown)}${entryFacts(visit, shown)}</aside></div>`,
  };
}

/** Another payload that arrived with the same id, and how it differs. */
async function otherPayload({ admin, now, ...visit }: Visit, shown: ShownEntry): Promise<Html | undefined> {
  const { id, consumer, destination, tenant, producer, messageId } = shown;
  if (messageId === undefined || producer === undefined) return undefined;
  const [known] = await admin.explain({ consumer, destination, tenant, producer, id: messageId });
  const applied = known?.ledger?.processedAt;
  if (applied !== undefined)
    return empty(
      `This id was applied at ${clock(applied, now)}, with another payload.`,
      `${known?.history?.some(({ body }) => body !== undefined) === true ? "The message's page shows that payload." : "That payload is not kept."} If this is another message, retry it with an id of its own.`,
    );
  const other = known?.quarantined.findLast((row) => row.id !== id && row.status === "open");
  const payload = other && (await admin.entry(other.id))?.body?.payload;
  if (other === undefined || payload === undefined) return undefined;
  const own = (await admin.entry(id))?.body?.payload ?? null;
  const diff = await shownDiff(visit.redaction.of(shown), own, payload);
  const otherLink = html`<a href="${link(visit, `entry/${other.id}`)}">entry ${other.id}</a>`;
  return diffTable("This id arrived twice, with different payloads", diff, [
    `This one, ${clock(shown.firstFailedAt, now)}`,
    html`The other, ${clock(other.firstFailedAt, now)}: ${otherLink}`,
  ]);
}

function payloadPart(visit: Visit, shown: ShownEntry, { sent, mustBeSettled }: Forms): Html {
  const { id, status, body } = shown;
  const command = commandLine(visit, ["quarantine", "show", id, "--payload"], { module: "…" });
  const heading = bar(status === "repaired" ? "Payload as it arrived" : "Payload", command);
  if (body === undefined)
    return html`<section>${bar("Payload")}${empty("The payload is gone.", "It was processed, or deleted.")}</section>`;
  const { payload } = body;
  const text = editable(payload);
  if (text === undefined || status !== "open" || mustBeSettled || visit.me.may !== "decide")
    return html`<section>${heading}${payloadView(payload)}</section>`;
  const edited = sent?.form.get("payload")?.replaceAll("\r\n", "\n") ?? text;
  return html`<section>${bar(html`<label for="payload">Payload to retry with</label>`, command)}
<textarea id="payload" name="payload" form="decide" rows="12" spellcheck="false" aria-describedby="hidden">
${exact(edited)}</textarea>
<div class="bar under"><p class="dim" id="hidden">${/"\*\*\*\d*:\//.test(text) && "A placeholder that begins with *** keeps its hidden value. Leave its text as it is, and move it with its item."}</p></div></section>`;
}

async function decidePart(visit: Visit, shown: ShownEntry, { sent, mustBeSettled }: Forms): Promise<Html> {
  const { store, me } = visit;
  const { id, route, code, key, messageId, producer } = shown;
  const behind = key === undefined ? 0 : await countBehind(store, id, mostBehind + 1);
  const waits =
    behind > 0 &&
    html`<p class="dim">${counted(behind, "later message", mostBehind)} with the key ${short(key ?? "", 60)} ${behind === 1 ? "waits" : "wait"} for this, and ${behind === 1 ? "follows" : "follow"} in order.</p>`;
  if (me.may !== "decide")
    return html`<section class="panel"><h2>It needs a decision</h2>${waits}<p class="dim">You can read here, but not decide.</p></section>`;
  if (mustBeSettled) return html`${settleForms(visit, id, sent?.form)}${waits}`;
  const canRepair = isOwn(store.hidden, shown);
  const input = (label: string, name: string, usual = ""): Html =>
    html`<label>${label} <input name="${name}" value="${exact(sent?.form.get(name) ?? usual)}"${name === "why" && html` required`} maxlength="4096" autocomplete="off"></label>`;
  const isUnread = messageId === undefined && code === "malformed";
  // After a conflict, the other payload has mostly been applied under this id.
  const needsId = canRepair && ((messageId === undefined && !isUnread) || code === "payload-conflict");
  // The destination may know the id of an effect already, so it never changes.
  const identity =
    canRepair &&
    shown.consumer !== undefined &&
    html`<details${needsId && html` open`}><summary>${messageId === undefined ? "Give it an id" : "Change its id"}</summary>${input("Message id", "id", messageId)}${input("Producer", "producer", producer)}</details>`;
  const arrival =
    shown.destination !== undefined &&
    (await mayHaveArrived(store, id)) &&
    html`<p>This effect may have arrived. Ask its destination before you retry it or change the payload.</p>
<label class="pick"><input type="checkbox" name="not-arrived"${sent?.form.has("not-arrived") === true && html` checked`}> It has not arrived</label>`;
  const late = code === "late" ? "--late" : undefined;
  const action = link(visit, `entry/${id}`);
  // Enter presses the first button of a form, so each form begins with the button that its heading names.
  return html`<form class="panel" id="decide" method="post" action="${action}" aria-labelledby="decide-title">
<h2 id="decide-title">Retry</h2>${formId()}
${route !== undefined && html`<p>Retry gives this message to the handler of the route <b>${route}</b>.</p>`}
${isUnread && html`<p>If you change nothing, Retry reads the delivery again with the format of its source.</p>`}
${late && html`<p>It may have been applied before its id was deleted. Find out first.</p>`}
${input(`Reason, recorded with your name (${me.name})`, "why")}
${identity}
${arrival}
<div class="row"><button class="main" name="do" value="retry">Retry${route !== undefined && ` in ${route}`}</button> ${canRepair && editable(shown.body?.payload) !== undefined && html`<button formnovalidate name="do" value="try">${routesFor(visit, shown) === undefined ? "Compare" : "Dry run"}</button>`}</div>
${waits}
${longCommand(needsId ? commandLine(visit, ["quarantine", "repair", id], { id: "…", module: "…", why: "…" }) : commandLine(visit, ["quarantine", "retry", id, late], { why: "…" }))}</form>
${(await isInDoubt(store, shown)) && settleForms(visit, id, sent?.form)}
<details${sent?.form.get("do") === "discard" && html` open`}><summary>Discard instead</summary><form class="panel" method="post" action="${action}" aria-label="Discard instead">
${formId()}${input(`Why you discard it, recorded with your name (${me.name})`, "why")}
<div class="row"><button name="do" value="discard">Discard</button></div></form></details>`;
}

function entryFacts(visit: Visit, shown: ShownEntry): Html {
  const { now } = visit;
  const { messageId, body, previousId } = shown;
  const headers = Object.entries(body?.headers ?? {});
  return facts([
    [
      "Message",
      messageId && html`<a href="${messagePath(visit, { ...shown, id: messageId })}">${short(messageId)}</a>`,
    ],
    ["Consumer", shown.consumer],
    shown.route === undefined ? ["Source", shown.source] : ["Route", shown.route],
    ["Destination", shown.destination],
    ["Producer", shown.producer],
    ["Tenant", shown.tenant],
    ["Key", shown.key],
    ["Type", shown.type],
    ["Origin", body?.origin],
    ["Topic", body?.topic],
    ["Attempts", String(shown.attempts)],
    ["Given up by", shown.givenUpBy],
    ["Deliveries", String(shown.deliveries)],
    ["Handler", shown.handlerVersion],
    ["Failed", html`${time(shown.firstFailedAt, now, true)} – ${time(shown.lastFailedAt, now, true)}`],
    ["Before", previousId && html`<a href="${link(visit, `entry/${previousId}`)}">entry ${previousId}</a>`],
    ...headers.slice(0, 50).map(([name, value]) => [short(name, 60), short(value)] as const),
  ]);
}
