import { bodyJson } from "../../cli/output/body-output.ts";
import type { ShownEntry } from "../../operate/show-entry.ts";
import type { Store } from "../../store/store.ts";
import { oldShownEntry } from "../operate/entries.ts";
import { createQuarantine } from "../operate/quarantine.ts";

/** Finds the fields of `quarantine show --json` that only the first release had. */
export async function oldEntryJson(store: Store, entry: ShownEntry): Promise<object> {
  const { consumer, tenant = "", producer, messageId: id } = entry;
  if (consumer === undefined) return {};
  const { againOf, keyId, repair } = await oldShownEntry(store, entry);
  const all =
    producer && id ? await createQuarantine({ store }).history({ consumer, tenant, producer, id }) : [];
  const history = all.filter((other) => other.id !== entry.id);
  return {
    againOf,
    keyId,
    history,
    repair: repair && { ...repair, payload: undefined, ...bodyJson(repair.payload) },
  };
}
