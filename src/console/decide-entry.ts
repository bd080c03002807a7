import { InboxError } from "../errors.ts";
import type { RepairInput } from "../operate/repair-message.ts";
import { settleEffect } from "../operate/settle-effect.ts";
import type { ShownEntry } from "../operate/show-entry.ts";
import { entry } from "./entry.ts";
import { refusal, type Page } from "./page.ts";
import { editable, sentBack } from "./payload-form.ts";
import { link, routesFor, type Visit } from "./visit.ts";

/**
 * Does what the form of an entry asks for, and returns the address of the page that shows it. If it is refused, nothing happens, and the page
 * says why and keeps what was typed.
 */
export async function decideEntry(visit: Visit, id: string, form: URLSearchParams): Promise<Page | string> {
  const { admin, me } = visit;
  const shown = await admin.show(id);
  if (shown === undefined) return entry(visit, id);
  const changes = changesIn(shown, form);
  const changed = Object.keys(changes).length > 0;
  const decider = { by: me.name, why: form.get("why") ?? "" };
  const notArrived = form.has("not-arrived");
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
    if (kind === "arrived" || kind === "not-arrived") {
      const resultJson = form.get("result")?.trim() || undefined;
      await settleEffect(visit.store, id, { arrived: kind === "arrived", resultJson }, decider);
      return link(visit, `entry/${id}`);
    }
    if (kind !== "retry" && kind !== "discard")
      return await refuse(400, "The form is incomplete. Load the page again.");
    if (kind === "retry" && changed) await admin.repair(id, { ...changes, notArrived }, decider);
    else
      await admin.decide(kind === "retry" && shown.code === "late" ? "apply" : kind, id, {
        ...decider,
        notArrived,
      });
  } catch (error) {
    if (!(error instanceof InboxError) || error.retryable) throw error;
    return refuse(409, error.message);
  }
  return link(visit, `entry/${id}`);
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
