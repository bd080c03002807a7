import { invalidOption } from "../../errors.ts";
import { isRejected } from "../message.ts";
import type { Format, ReadItem } from "./format.ts";
import { carryingFingerprint } from "./notes.ts";

/**
 * Tries several formats, and uses the first that finds an id. The next one is tried only if there is no id at all
 * (`no-identity`). A broken id must not be replaced by another kind of id: the next, unbroken copy would be applied again.
 * Throws `invalid-option` for an empty list.
 */
export function firstOf(...given: readonly Format[]): Format {
  const formats = given.map(carryingFingerprint);
  const [first] = formats;
  if (first === undefined) throw invalidOption("firstOf needs at least one format.");
  return {
    name: `first of ${formats.map((format) => format.name).join(", ")}`,
    identityHeaders: formats.flatMap((format) => format.identityHeaders ?? []),
    idTokens: first.idTokens,
    read(delivery, maxMessages) {
      let items: readonly ReadItem[] = [];
      for (const format of formats) {
        items = format.read(delivery, maxMessages);
        if (!items.every(hasNoIdentity)) return items;
      }
      return items;
    },
  };
}

/** Whether a format found no id at all. */
export const hasNoIdentity = (item: ReadItem): boolean =>
  item.kind === "message" && isRejected(item.received) && item.received.rejected.code === "no-identity";
