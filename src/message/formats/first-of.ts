import { invalidOption } from "../../errors.ts";
import { identifiedByFirst } from "./identified-by.ts";
import { isRejected } from "../message.ts";
import type { Format, RawDelivery, ReadItem } from "./format.ts";
import { modesOf } from "./modes.ts";
import { carryingFingerprint } from "./notes.ts";
import { onceDecoded } from "./undecoded.ts";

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
    readsHeaders: formats.flatMap((format) => format.readsHeaders ?? []),
    idTokens: first.idTokens,
    identifiedBy: identifiedByFirst(formats),
    producerAliases: formats.some((one) => one.producerAliases)
      ? Object.fromEntries(formats.flatMap((one) => Object.entries(one.producerAliases ?? {})))
      : undefined,
    producer: first.producer,
    ...(formats.some(({ findsTenant }) => findsTenant) && { findsTenant: true }),
    findsKey: formats.some(({ findsKey }) => findsKey),
    modes: modesOf(formats),
    lacksProducer: formats.some(({ lacksProducer }) => lacksProducer),
    read: (delivery, maxMessages) => readFirst(formats, delivery, maxMessages),
  };
}

function readFirst(
  formats: readonly Format[],
  delivery: RawDelivery,
  maxMessages?: number,
): readonly ReadItem[] {
  const items = formats[0]!.read(delivery, maxMessages);
  return formats.length === 1
    ? items
    : orElse(items, () => readFirst(formats.slice(1), delivery, maxMessages));
}

/** Returns the items, or what `next` makes of them if they have no id at all. An async format tells that only later. */
export function orElse(
  items: readonly ReadItem[],
  next: (items: readonly ReadItem[]) => readonly ReadItem[],
): readonly ReadItem[] {
  if (items.every(hasNoIdentity)) return next(items);
  return onceDecoded(items, (decoded) => orElse(decoded, next));
}

/** Whether a format found no id at all. */
export const hasNoIdentity = (item: ReadItem): boolean =>
  item.kind === "message" && isRejected(item.received) && item.received.rejected.code === "no-identity";
