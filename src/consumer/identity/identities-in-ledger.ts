// A route has no recorded producer if it had no format, or if only releases up to 0.13.0 have run it. Its ids may still show a change.
import { byFunction, isFixed } from "../../message/formats/identified-by.ts";
import type { Connection } from "../../store/connection.ts";
import {
  hasIds,
  routesThatApplied,
  sampleOwners,
  type IdOwner,
} from "../../store/ledger/route-identities.ts";
import type { AnyRoute } from "../check-definition.ts";
import type { RouteIdentity } from "./route-identity.ts";

/** A route with what decides a duplicate on it now. */
export interface IdentifiedRoute {
  readonly name: string;
  /** See `namesOf`. */
  readonly names: readonly string[];
  readonly definition: AnyRoute;
  readonly identity: RouteIdentity;
}

/** Returns what all ids of a route have in common. A function may return any producer and tenant, and your code may pass any tenant. */
function ownerOf({ identity: { id, producer, tenant }, definition }: IdentifiedRoute): IdOwner {
  if (id === undefined || id.includes(byFunction)) return {};
  const fixed = (text: string | undefined): string | undefined =>
    text !== undefined && isFixed(text) ? text : undefined;
  return { producer: fixed(producer), tenant: (definition.source ?? definition.webhook) && fixed(tenant) };
}

const isOwnedBy = (found: IdOwner, { producer = found.producer, tenant = found.tenant }: IdOwner): boolean =>
  producer === found.producer && tenant === found.tenant;

/**
 * Returns the former identities of those `unknown` routes that have lately applied messages, although no id has their present producer and
 * tenant. The former values are the most frequent ones that no other route has.
 */
export async function identitiesInLedger(
  connection: Connection,
  consumer: string,
  { routes, unknown }: Readonly<Record<"routes" | "unknown", readonly IdentifiedRoute[]>>,
): Promise<ReadonlyMap<string, RouteIdentity>> {
  const formers = new Map<string, RouteIdentity>();
  const busy = unknown.length === 0 ? [] : await routesThatApplied(connection, consumer);
  const inUse = unknown.filter(({ names }) => names.some((name) => busy.includes(name)));
  if (inUse.length === 0) return formers;
  const sample = await sampleOwners(connection, consumer);
  const named = routes.map(ownerOf).filter(({ producer }) => producer !== undefined);
  const stray = sample.find((found) => !named.some((owner) => isOwnedBy(found, owner)));
  for (const route of inUse) {
    const owner = ownerOf(route);
    if (stray === undefined || sample.some((found) => isOwnedBy(found, owner))) continue;
    if (await hasIds(connection, consumer, owner)) continue;
    formers.set(route.name, {
      ...route.identity,
      ...(owner.producer !== undefined && { producer: stray.producer }),
      ...(owner.tenant !== undefined && { tenant: stray.tenant }),
    });
  }
  return formers;
}
