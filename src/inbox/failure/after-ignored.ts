import { addNotes } from "../../message/create-message.ts";
import { oneLine, withoutSecrets } from "../../message/error-text.ts";
import { showValue } from "../../message/show-value.ts";
import type { Ignored } from "../handler.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { inRoute } from "../report/announce.ts";
import { failedAlone } from "./failed-alone.ts";

/** Call it after the rollback of a handler that has returned `ignored(…)`. The next try settles the message like one of an ignored type. */
export async function afterIgnored(
  context: LaneContext,
  item: Item,
  { reason }: Ignored,
): Promise<readonly Batch[]> {
  const { settings, store, name, suspects } = context;
  suspects.clear([item]);
  if (item.pending?.run?.excuses("ignored") === true)
    return failedAlone(context, item, { thrown: new Error(reason), kind: "environment" });
  item.ignoring = true;
  addNotes(item.message, { isDeclined: true });
  // The reason may quote a payload that is stored encrypted.
  const why = store.sealer.seals ? "." : `: ${oneLine(withoutSecrets(String(reason)))}`;
  settings.log.info(
    `Consumer ${showValue(name.consumer)} ignored message ${showValue(item.id, 200)}${why}${inRoute(context)}`,
  );
  return [[item]];
}
