import { InboxError } from "../errors.ts";
import { withHiddenValues, type RepairInput } from "../operate/repair-message.ts";
import type { ShownEntry } from "../operate/show-entry.ts";
import { fateOf } from "../store/quarantine/fate.ts";
import { entry } from "./entry.ts";
import { refusal, type Page } from "./page.ts";
import { editable, sentBack } from "./payload-form.ts";
import { link, routesFor, type Visit } from "./visit.ts";

/**
 * Does what the form of an entry asks for, and returns the address of the page that shows it. If it is refused, nothing happens, and the page
 * says why and keeps what was typed. A form that is sent again leads to its first result.
 */
export async function decideEntry(visit: Visit, id: string, form: URLSearchParams): Promise<Page | string> {
  const { admin, me } = visit;
  const shown = await admin.show(id);
  if (shown === undefined) return entry(visit, id);
  const changes = changesIn(shown, form);
  const changed = Object.keys(changes).length > 0;
  const decider = { by: me.name, why: form.get("why") ?? "" };
  const refuse = (status: number, why: string): Promise<Page> =>
    entry(visit, id, { form, status, alert: refusal("Nothing was decided.", why) });
  try {
    const kind = form.get("do");
    if (kind === "try") {
      const diff = changed
        ? (await admin.previewRepair(id, { ...changes, notArrived: true })).diff
        : "The payload stays the same.";
      const tried = await routesFor(visit, shown)?.dryRun(shown, await admin.repairedMessage(id, changes));
      return await entry(visit, id, { form, diff, tried });
    }
    if (kind !== "retry" && kind !== "discard")
      return await refuse(400, "The form is incomplete. Load the page again.");
    if (await isRepeat(visit, id, form, changes)) return link(visit, `entry/${id}`);
    if (kind === "retry" && changed)
      await admin.repair(id, { ...changes, notArrived: form.has("not-arrived") }, decider);
    else await admin.decide(kind === "retry" && shown.code === "late" ? "apply" : kind, id, decider);
  } catch (error) {
    if (!(error instanceof InboxError) || error.retryable) throw error;
    // The two requests of a double click run at the same time.
    if (!(await isRepeat(visit, id, form, changes))) return refuse(409, error.message);
  }
  return link(visit, `entry/${id}`);
}

/** Whether this person has made the same decision already. A message that fails again gets a new entry, so this one does not change. */
async function isRepeat(
  { admin, store, me }: Visit,
  id: string,
  form: URLSearchParams,
  changes: RepairInput,
): Promise<boolean> {
  const [decided, kind] = [await admin.entry(id), form.get("do")];
  const isRetry = kind === "retry" && Object.keys(changes).length === 0;
  if (decided?.status === "open") return isRetry && (await fateOf(store, id))?.retriedBy !== undefined;
  if (decided?.decidedBy !== me.name.trim() || decided.why !== form.get("why")?.trim()) return false;
  if (decided.status === "discarded") return kind === "discard" || (isRetry && decided.decision === "retry");
  if (decided.status === "retried") return isRetry;
  if (kind !== "retry" || isRetry) return false;
  const { payload } = withHiddenValues(store.hidden, decided, changes);
  const stored = decided.repairedBody?.payload;
  return !payload || !stored || Buffer.from(payload).equals(stored);
}

/** What the form would change. */
function changesIn({ body, messageId, producer }: ShownEntry, form: URLSearchParams): RepairInput {
  const shown = editable(body?.payload);
  const sent = form.get("payload");
  const payload = body === undefined || sent === null ? shown : sentBack(sent, shown ?? "");
  // A field of one line loses line breaks.
  const oneLine = (text: string): string => text.replaceAll(/[\r\n]/g, "").trim();
  const changed = (name: string, old = ""): string | undefined => {
    const value = oneLine(form.get(name) ?? old);
    return value === oneLine(old) ? undefined : value;
  };
  const all = {
    payload: payload === shown ? undefined : payload,
    id: changed("id", messageId),
    producer: changed("producer", producer),
  };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined));
}
