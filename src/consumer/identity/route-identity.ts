import { toFormat } from "../../message/formats/formats.ts";
import { identifiedBy, inHeader, isFixed, or } from "../../message/formats/identified-by.ts";
import { storedProducer } from "../../message/producer-aliases.ts";
import type { ConsumerDefinition } from "../definition.ts";

/** What decides whether a message of a route is a duplicate. A part is missing if it decides nothing there, or if only your code knows it. */
export interface RouteIdentity {
  /** `ids`, `versions`, `offsets` or `idempotent`. */
  readonly protect?: string | undefined;
  /** The producer's name, or where each message has it. */
  readonly producer?: string | undefined;
  /** Where each message has its id. */
  readonly id?: string | undefined;
  /** The tenant's name, or where each message has it. */
  readonly tenant?: string | undefined;
  /** The format's option of this name, as a text. */
  readonly producerAliases?: string | undefined;
}

export type IdentityPart = keyof RouteIdentity;

/** All parts. */
export const identityParts: readonly IdentityPart[] = [
  "protect",
  "producer",
  "id",
  "tenant",
  "producerAliases",
];

type Route = Pick<ConsumerDefinition["routes"][string], "format" | "webhook" | "tenant" | "protect">;

/** Stands for what the option `principal` returns. */
export const byPrincipal = "(webhook.principal)";

/** Stands for the tenant that a caller passes to a route without a format. */
const byCaller = "(your code)";

/** Returns where the messages of a route get their identity, whatever its protection. */
export function messageIdentityOf({ format: choice, webhook, tenant: stated = "" }: Route): RouteIdentity {
  const tenant = webhook?.principal === undefined ? stated : byPrincipal;
  if (choice === undefined) return { tenant: tenant || byCaller };
  if (choice === "idempotency-key") return { producer: byPrincipal, id: inHeader(choice), tenant };
  const format = toFormat(choice);
  const found = identifiedBy(format);
  const aliases = Object.entries(format.producerAliases ?? {}).map((pair) => pair.join(" as "));
  return {
    producer: storedProducer(found.producer, format.producerAliases),
    id: found.id,
    tenant: found.tenant ?? tenant,
    producerAliases: aliases.sort().join(", "),
  };
}

/** Returns what decides a duplicate on a route. A version belongs to a tenant's entity, whichever message brings it. */
export function identityOf(route: Route, consumer: Pick<ConsumerDefinition, "protect">): RouteIdentity {
  const protect = (route.protect ?? consumer.protect)?.kind ?? "ids";
  const ofMessages = messageIdentityOf(route);
  if (protect === "ids") return { protect, ...ofMessages };
  return protect === "versions" ? { protect, tenant: ofMessages.tenant } : { protect };
}

/** Returns the parts by which a message from before could get another identity now. */
export function changedParts(before: RouteIdentity, now: RouteIdentity): readonly IdentityPart[] {
  const aliases = now.producerAliases?.split(", ") ?? [];
  return identityParts.filter((part) => {
    const [was, is] = [before[part], now[part]];
    // A fallback that `firstOf` has gained reads only what had no id before.
    if (was === undefined || is === undefined || `${is}${or}`.startsWith(`${was}${or}`)) return false;
    // A caller may have passed whatever a format finds, or nothing.
    if ([was, is].includes(byCaller)) return [was, is].some((one) => one !== "" && isFixed(one));
    // Ids are still found under a name that has become an alias.
    if (part === "producer") return !aliases.includes(`${was} as ${is}`);
    return part !== "producerAliases" || was.split(", ").some((one) => one !== "" && !aliases.includes(one));
  });
}
