import type { Message } from "../../message/message.ts";
import { showValue } from "../../message/show-value.ts";
import { publish } from "../../observe/events.ts";
import type { LaneContext } from "../lane-context.ts";
import type { EntityVersion } from "./read-version.ts";

/** Reports that versions before an applied one never came. */
export function reportGap(
  { name: { consumer }, settings: { log } }: LaneContext,
  message: Message,
  { entity, version, expected }: EntityVersion & { readonly expected: bigint },
): void {
  publish("version-gap", { consumer, message, entity, expected, got: version });
  const text = `Consumer ${showValue(consumer)} applied version ${version} of ${showValue(entity, 200)}, and expected ${expected}.`;
  log.repeated("warn", "version gap", text);
}
