import { codeOf } from "../errors.ts";
import { checkedDecider } from "../operate/decider.ts";
import { carryOut, decideMany } from "../store/quarantine/decide.ts";
import { finishDecisions } from "../store/quarantine/finish-decisions.ts";
import { countSelection } from "../store/quarantine/selection.ts";
import type { Refused } from "./decide-panel.ts";
import { entries } from "./entries.ts";
import { refusal, type Page } from "./page.ts";
import { problems } from "./problems.ts";
import { selectionIn } from "./selection.ts";
import { count } from "./show.ts";
import { link, type Visit } from "./visit.ts";
import { refuseRetryOfRepaired } from "../store/many-schemas/other-repairs.ts";

/**
 * Decides about the entries that a form counted, and returns the address that shows the progress. If the form was wrong or the entries
 * have changed, nothing happens, and the page says so and keeps the reason.
 */
export async function decideCounted(visit: Visit, form: URLSearchParams): Promise<Page | string> {
  const { store, me, query, path } = visit;
  const field = (name: string): string => form.get(name)?.trim() ?? "";
  const refuse = (text: string, status: number): Promise<Page> => {
    const refused: Refused = { alert: refusal("Nothing was decided.", text), status, why: field("why") };
    return path === "entries" ? entries(visit, refused) : problems(visit, refused);
  };
  const kind = (["retry", "apply", "discard"] as const).find((one) => one === form.get("do"));
  const chosen = selectionIn(query);
  const until = chosen.ids === undefined ? new Date(field("until")) : undefined;
  const number = kind === "discard" ? "open" : "retryable";
  const namesEntries = path === "entries" || (chosen.code !== undefined && chosen.group !== undefined);
  if (
    kind === undefined ||
    !namesEntries ||
    !/^\d{1,9}$/.test(field(number)) ||
    Number.isNaN(until?.getTime())
  )
    return refuse("The form is incomplete. Load the page again.", 400);
  const expected = Number(field(number));
  if (field("why") === "") return refuse("Write down the reason first.", 400);
  if (kind === "discard" && field("confirm").replaceAll(/\D/g, "") !== String(expected))
    return refuse(`To discard them, type ${expected}.`, 400);
  const selection = { ...chosen, until };
  const decider = checkedDecider({ by: me.name, why: field("why") });
  const checksum = field(`${number}-checksum`);
  try {
    if (kind === "retry") await refuseRetryOfRepaired(store, selection);
    const { id } = await decideMany(store, kind, selection, { ...decider, checksum }, expected);
    // If the rest fails here, workers and relays carry it out, and the page shows how far they are.
    if (!(await carryOut(store, id))) finishDecisions(store).catch(() => undefined);
    return link(visit, "problems", { decision: id });
  } catch (error) {
    if (codeOf(error) !== "count-changed") throw error;
    const now = (await countSelection(store, selection, { kind })).count;
    const change =
      now === expected ? "Other entries match now" : `${count(now)} match now, not ${count(expected)}`;
    return refuse(
      `${change}: someone else has decided, or some arrived again. The numbers below are new.`,
      409,
    );
  }
}
