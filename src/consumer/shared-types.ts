import { invalidOption } from "../errors.ts";
import { functionsByType } from "../inbox/handlers/by-type.ts";
import type { Format } from "../message/formats/format.ts";
import { toFormat } from "../message/formats/formats.ts";
import { senderIn } from "../message/senders/sender.ts";
import { showValue } from "../util/show-value.ts";
import type { AnyRoute } from "./definition-rules.ts";
import type { ConsumerDefinition } from "./definition.ts";

/**
 * Throws `invalid-option` if two routes may get the same event, and have different functions for its type. A consumer applies an id once, so
 * the second function would be skipped.
 */
export function refuseSharedTypes({ routes, protect }: ConsumerDefinition): void {
  const earlier: [string, AnyRoute][] = [];
  for (const [name, route] of Object.entries<AnyRoute>(routes)) {
    if (route.ignore !== undefined || ((route.protect ?? protect)?.kind ?? "ids") !== "ids") continue;
    for (const [type, own] of functionsByType(route.handler)) {
      const [other] =
        earlier.find(
          ([, one]) => (functionsByType(one.handler).get(type) ?? own) !== own && shareIds(one, route),
        ) ?? [];
      if (other === undefined) continue;
      const shown = showValue(type, 256);
      throw invalidOption(
        `The routes ${other} and ${name} have different functions for the type ${shown}, and may get the same event. An event is applied once, so one function would be skipped. ` +
          `If both must run, list the type in one route only: ${shown}: async (message, context) => [await first(message, context), await second(message, context)].flat().filter(Boolean). ` +
          `If no event reaches both routes, or either function may apply it, add this to ${name}: ignore: () => false.`,
      );
    }
    earlier.push([name, route]);
  }
}

function shareIds(one: AnyRoute, other: AnyRoute): boolean {
  const producer = producerOf(one);
  return producer !== undefined && producer === producerOf(other) && tenantOf(one) === tenantOf(other);
}

const formatOf = ({ format }: AnyRoute): Format | undefined =>
  format === undefined || format === "idempotency-key" ? undefined : toFormat(format);

/** `undefined` if each message or request names its own. */
const tenantOf = (route: AnyRoute): string | undefined =>
  formatOf(route)?.findsTenant === true || route.webhook?.principal !== undefined
    ? undefined
    : (route.tenant ?? "");

/** Returns what stands for the producer of a route's messages. If the messages name it, that is the kind of format. */
function producerOf(route: AnyRoute): unknown {
  const { name, producer, idsPerEndpoint } = formatOf(route) ?? {};
  // A function gives each topic or queue its own producer.
  if (typeof producer === "function" || (route.webhook !== undefined && idsPerEndpoint === true))
    return undefined;
  return producer ?? (name === "custom" ? (senderIn(route.webhook)?.sender ?? route.format) : name);
}
