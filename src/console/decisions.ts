import { doneCount, leftCount, subjectText, type Decision } from "../store/quarantine/decision.ts";
import { commandLine } from "./command-line.ts";
import { html } from "./html.ts";
import { bar, empty, type Page } from "./page.ts";
import { count, short, time } from "./show.ts";
import { table } from "./table.ts";
import type { Visit } from "./visit.ts";

/** "Try now" is stored as a retry that ends a pause. */
const what = ({ kind, subject }: Decision): string =>
  kind === "retry" && subject["pause"] === "ended" ? "try now" : kind;

function doneText(decision: Decision): string {
  const done = doneCount(decision);
  if (done === undefined) return "";
  const left = leftCount(decision);
  return decision.finishedAt === undefined || left > 0
    ? `${count(done)} of ${count(done + left)}`
    : count(done);
}

/** Who decided what, when and why. */
export async function decisions(visit: Visit): Promise<Page> {
  const { admin, now } = visit;
  const made = await admin.decisions(100);
  const heading = bar("Newest first", commandLine(visit, ["decisions"]));
  return {
    title: "Decisions",
    tab: "decisions",
    body: html`<div class="title"><h1>Who decided what, and why</h1></div>
${table({
  heading,
  columns: { Who: "", What: "", Why: "words", About: "words", Done: "n", When: "n" },
  rows: made.map((one) => ({
    cells: [
      short(one.by, 60),
      what(one),
      short(one.why, 500),
      html`<span class="dim">${short(subjectText(one))}</span>`,
      doneText(one),
      time(one.at, now),
    ],
  })),
  none: empty("Nobody has decided anything yet."),
})}`,
  };
}
