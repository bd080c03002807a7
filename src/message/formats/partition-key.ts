import { percentDecoded } from "../../util/percent-decoded.ts";
import type { RawDelivery } from "./format.ts";
import { eachHeader, keyText } from "./header-value.ts";

/**
 * Returns the source's key, or else the CloudEvents attribute `partitionkey`. The key only decides the order, so a message is
 * never rejected because of it.
 */
export function partitionKey({ key, headers }: RawDelivery): string | undefined {
  const given = keyText(key);
  if (given !== undefined) return given;
  let found: string | undefined;
  eachHeader(headers, (name, value) => {
    if (name.length < shortest || !attribute.test(name)) return;
    const text = keyText(Array.isArray(value) ? value[0] : value);
    // NATS carries attributes in percent-encoding.
    found ??= text === undefined || !name.startsWith("ce-") ? text : (percentDecoded(text) ?? text);
  });
  return found;
}

const attribute = /^(?:ce[-_]|cloudEvents[:_])partitionkey$/i;
const shortest = "ce-partitionkey".length;
