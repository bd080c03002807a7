import { ignore } from "../../errors.ts";
import { isThenable } from "../../util/is-thenable.ts";
import type { MessageCandidate } from "../check-message.ts";
import { guardDecoder, unreadable } from "./call-decoder.ts";
import { fault, ignored, readAs, refused, type Format, type RawDelivery, type ReadItem } from "./format.ts";
import { keyText } from "./header-value.ts";
import { headerNames, noId } from "./no-id.ts";
import { undecoded } from "./undecoded.ts";

/** What your function returns: the parts of a message, or `{ ignore: reason }`. */
export type Extracted = MessageCandidate | { readonly ignore: string };

/**
 * Reads deliveries with your own function. If it leaves out the payload or the key, the delivery's are used. If it throws,
 * the delivery is rejected as `malformed`. It may be async, and then waits for a registry as `decoded` does.
 */
export function custom(
  extract: (delivery: RawDelivery) => Extracted | PromiseLike<Extracted>,
  name = "custom",
): Format {
  // Only its first result shows that a function is async. Later calls wait their turn.
  let isAsync = false;
  const begun = new WeakMap<RawDelivery, Promise<Extracted>>();
  const readLater = guardDecoder(async (delivery) => {
    const extracting = begun.get(delivery) ?? extract(delivery);
    begun.delete(delivery);
    return itemsOf(delivery, await extracting);
  });
  return {
    name,
    read(delivery) {
      if (!isAsync) {
        try {
          const extracted = extract(delivery);
          if (!isThenable(extracted)) return itemsOf(delivery, extracted);
          const extracting = Promise.resolve(extracted);
          extracting.catch(ignore);
          begun.set(delivery, extracting);
          isAsync = true;
        } catch (error) {
          return unreadable(delivery, error);
        }
      }
      return undecoded(delivery, () => readLater(delivery));
    },
  };
}

function itemsOf(delivery: RawDelivery, extracted: Extracted): readonly ReadItem[] {
  if (typeof extracted !== "object" || extracted === null) {
    const text = "The function that reads the delivery returned nothing.";
    return refused(delivery, fault("no-identity", text));
  }
  if ("ignore" in extracted) return ignored(String(extracted.ignore));
  const { id } = extracted;
  if (id === undefined || id === null || id === "") {
    const names = headerNames(delivery.headers);
    const text = noId("the id that the function returned", id, names.length > 0 ? names : undefined);
    return refused(delivery, text, extracted);
  }
  const own = "the given function";
  return readAs(
    delivery,
    { identity: own, payload: own, key: own, time: own },
    { payload: delivery.body, key: keyText(delivery.key), ...extracted },
  );
}
