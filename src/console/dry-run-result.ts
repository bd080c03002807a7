import type { DryRun, DryRunAnswer, DryRunStatement } from "../inbox/calls/dry-run.ts";
import { html, type Html } from "./html.ts";
import { bar, is } from "./page.ts";
import { duration, short } from "./show.ts";

/** What a handler would do: its statements, its effects, and how it would end. */
export function dryRunResult({ answer, statements, effects }: DryRun): Html {
  const row = ({ text, values, rowCount, error }: DryRunStatement): Html =>
    html`<tr><td><code>${short(text.replace(/\s+/g, " ").trim(), 2_000)}</code><br><small>${error ?? values.map((value, at) => `$${at + 1} ${value}`).join(", ")}</small></td><td class="n">${rowCount ?? "–"}</td></tr>`;
  const sent = effects.slice(0, 20).map(({ destination }) => destination);
  return html`<table><caption>${bar(html`${is(answer.kind === "done" ? "good" : "bad", "")}${answerText(answer)}`)}</caption>
<thead><tr><th scope="col">SQL, rolled back</th><th scope="col" class="n">Rows</th></tr></thead>
<tbody>${statements.slice(0, 100).map(row)}</tbody>
<tfoot><tr><td colspan="2">It would request ${sent.length === 0 ? "no effects" : `effects for ${sent.join(", ")}`}.</td></tr></tfoot></table>`;
}

function answerText(answer: DryRunAnswer): string {
  switch (answer.kind) {
    case "done":
      return "It would be applied";
    case "retry-in":
      return `It would be tried again after ${duration(answer.afterMs)}`;
    case "quarantine":
      return `The handler would reject it: ${short(answer.reason)}`;
    case "failed":
      return `It would fail: ${short(answer.error)}`;
  }
}
