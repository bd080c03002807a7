import { invalidOption } from "../errors.ts";
import { functionsByType, otherTypes } from "../inbox/handlers/by-type.ts";
import { toFormat } from "../message/formats/formats.ts";
import { byFunction, isFixed, or } from "../message/formats/identified-by.ts";
import { senderIn } from "../message/senders/sender.ts";
import { showValue } from "../util/show-value.ts";
import type { AnyRoute } from "./definition-rules.ts";
import type { ConsumerDefinition } from "./definition.ts";
import { byPrincipal, messageIdentityOf } from "./identity/route-identity.ts";

/**
 * Throws `invalid-option` if two routes may get the same event, and have different functions for it. A consumer applies an event once, so
 * the second function would be skipped.
 */
export function refuseSharedTypes({ routes, protect }: ConsumerDefinition): void {
  const kindOf = (route: AnyRoute): string => (route.protect ?? protect)?.kind ?? "ids";
  const all = Object.entries<AnyRoute>(routes).filter(([, route]) =>
    ["ids", "versions"].includes(kindOf(route)),
  );
  for (const [at, [name, route]] of all.entries())
    for (const [other, earlier] of all.slice(0, at)) {
      const type = contestedType(earlier, route);
      if (type === undefined || kindOf(earlier) !== kindOf(route) || areSetApart(earlier, route)) continue;
      if (shareProducer(earlier, route) && shareTenant(earlier, route)) throw refusal(other, name, type);
    }
}

/** Whether the program says that no event needs both routes. A condition in `ignore` does not, because it may only skip pings. */
const areSetApart = (...routes: readonly AnyRoute[]): boolean =>
  routes.some(({ sharesEvents, ignore }) => sharesEvents === false || ignore?.length === 0);

function refusal(first: string, second: string, type: string): Error {
  const shown = showValue(type, 256);
  const both =
    "async (message, context) => [await first(message, context), await second(message, context)].flat().filter(Boolean)";
  const [what, advice] =
    type === otherTypes
      ? [
          "handlers",
          `If each has its own types, list them: byType({ … }, { others: "ignore" }). If both must run, call them from one route: ${both}.`,
        ]
      : [
          `functions for the type ${shown}`,
          `If both must run, list the type in one route only: ${shown}: ${both}.`,
        ];
  return invalidOption(
    `The routes ${first} and ${second} have different ${what}, and may get the same event. An event is applied once, so one function would be skipped. ` +
      `${advice} If no event reaches both routes, or either function may apply it, add this to ${second}: sharesEvents: false.`,
  );
}

/** Returns a type that both routes take, each with its own function. */
function contestedType(one: AnyRoute, other: AnyRoute): string | undefined {
  const both = [functionsByType(one.handler), functionsByType(other.handler)];
  return both
    .flatMap((functions) => [...functions.keys()])
    .find((type) => {
      const [first, second] = both.map((functions) => functions.get(functions.has(type) ? type : otherTypes));
      return first !== undefined && second !== undefined && first !== second;
    });
}

const shareProducer = (one: AnyRoute, other: AnyRoute): boolean =>
  producersOf(one).some((producer) => producersOf(other).includes(producer));

/** Returns what stands for the producers of a route's messages. If the messages name them, that is the place where they do. */
function producersOf(route: AnyRoute): readonly unknown[] {
  const { format: choice, webhook } = route;
  if (choice === undefined || choice === "idempotency-key") return [];
  const { producer, idsPerEndpoint } = toFormat(choice);
  // A function gives each topic or queue its own producer.
  if (typeof producer === "function" || (webhook !== undefined && idsPerEndpoint === true)) return [];
  const texts = messageIdentityOf(route).producer!.split(or);
  return texts.map((text) => (text === byFunction ? (senderIn(webhook)?.sender ?? choice) : text));
}

/** A tenant that is read from a message is never empty, but a principal may return none. */
function shareTenant(one: AnyRoute, other: AnyRoute): boolean {
  const both = [one, other].map((route) => messageIdentityOf(route).tenant!);
  if (both[0] === both[1] || both.includes(byPrincipal)) return true;
  return !both.every(isFixed) && !both.includes("");
}
