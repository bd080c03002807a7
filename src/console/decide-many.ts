import { ordersOf, shownItem } from "../operate/shown-set.ts";
import { carryOut, decideMany } from "../store/quarantine/decide.ts";
import { finishDecisions } from "../store/quarantine/finish-decisions.ts";
import { selectedIds } from "../store/quarantine/selection.ts";
import { unansweredIds } from "../store/quarantine/unanswered.ts";
import { entries } from "./entries.ts";
import { leftAloneNotes, readConfirmation, type Refused } from "./form.ts";
import type { FormAnswer } from "./once.ts";
import { notice, type Page } from "./page.ts";
import { problems } from "./problems.ts";
import { selectionIn } from "./selection.ts";
import { link, type Visit } from "./visit.ts";

/** Decides about the entries that a form's preview has shown and that are still open, and returns the address that shows the progress. */
export async function decideCounted(visit: Visit, form: URLSearchParams): Promise<FormAnswer> {
  const { store, query, path } = visit;
  const kind = (["retry", "apply", "discard"] as const).find((one) => one === form.get("do"));
  if (kind === undefined)
    return notice(400, "Nothing happened", "The form is incomplete. Load the page again.");
  const preview = (refused: Refused): Promise<Page> =>
    (path === "entries" ? entries : problems)(visit, refused);
  const confirmed = await readConfirmation(visit, form, { asksNumber: kind === "discard", preview });
  if ("body" in confirmed) return confirmed;
  const selection = selectionIn(query);
  // The effects that need an answer have a form of their own, and the other form leaves them out.
  const notArrived = form.has("not-arrived");
  const unanswered = new Set(await unansweredIds(store, selection, { kind }));
  const ids = (await selectedIds(store, selection, { kind })).filter(
    (id) => unanswered.has(id) === notArrived,
  );
  const matching = new Set(ids.map((id) => shownItem(id)));
  const shown = ordersOf(confirmed.shownOf(matching));
  const { decider, count: expected } = confirmed;
  if (shown.length === 0)
    return { heading: "Nothing was decided", notes: leftAloneNotes(expected, matching.size, 0), links: {} };
  const id = await decideMany(store, kind, selection, { ...decider, notArrived, expected, shown });
  // If the rest fails here, workers and relays carry it out, and the page shows how far they are.
  if (!(await carryOut(store, id)) && !(await carryOut(store, id)))
    finishDecisions(store).catch(() => undefined);
  const others = matching.size - shown.length;
  return link(visit, "problems", { decision: id, others: others > 0 ? String(others) : undefined });
}
