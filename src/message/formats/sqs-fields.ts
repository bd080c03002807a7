import { property, propertyText } from "../property.ts";
import type { RawDelivery } from "./format.ts";
import { keyText } from "./header-value.ts";

/** The key from the source, or else the FIFO group. */
export function sqsGroup(delivery: RawDelivery): string | undefined {
  return keyText(delivery.key ?? propertyText(property(delivery.properties, "Attributes"), "MessageGroupId"));
}
