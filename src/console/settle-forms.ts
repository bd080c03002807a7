import { commandLine } from "./command-line.ts";
import { decisionForm } from "./form.ts";
import { exact, html, type Html } from "./html.ts";
import { link, type Visit } from "./visit.ts";

/** The forms for the two answers about an effect that may have arrived. `refused`: a form that was sent, to be shown again. */
export function settleForms(visit: Visit, id: string, refused: URLSearchParams | undefined): Html {
  const form = (kind: "arrived" | "not-arrived", label: string, about: Html): Html => {
    const isRefused = refused?.get("do") === kind;
    const command = commandLine(visit, ["quarantine", "settle", id, `--${kind}`], { why: "…" });
    const why = isRefused ? (refused.get("why") ?? "") : "";
    const action = link(visit, `entry/${id}`);
    return html`<details${isRefused && html` open`}><summary>${label}</summary>${decisionForm(visit, { action, kind, label, about, command, why, isInner: true })}</details>`;
  };
  const result = html`<p>The effect counts as sent. If the destination has a result route, that route expects the result.</p>
<label>Result as JSON <input name="result" value="${exact(refused?.get("result") ?? "")}" autocomplete="off" spellcheck="false"></label>`;
  return html`<section class="panel" aria-labelledby="settle-title"><h2 id="settle-title">Settle</h2>
<p>Record what the destination says. Either answer is final, and the destination's result route gets it, if there is one.</p>
${form("arrived", "Settle as arrived", result)}
${form("not-arrived", "Settle as not arrived", html`<p>The effect is discarded, and never sent again.</p>`)}</section>`;
}
