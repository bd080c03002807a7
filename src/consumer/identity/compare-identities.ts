// Compares what decides a duplicate with what the database has recorded, before a process takes its first message.
import { hash } from "node:crypto";
import { InboxError } from "../../errors.ts";
import { isFixed } from "../../message/formats/identified-by.ts";
import { property } from "../../message/property.ts";
import { noJit, type Connection } from "../../store/connection.ts";
import type { UseCheck } from "../../store/guard-store.ts";
import {
  hasIds,
  hasPositions,
  identityRights,
  readIdentities,
  recordIdentities,
  type RecordedIdentity,
} from "../../store/ledger/route-identities.ts";
import { showValue } from "../../util/show-value.ts";
import { namesOf } from "../bind-route.ts";
import { pathOf } from "../check-definition.ts";
import type { ConsumerDefinition } from "../definition.ts";
import { identitiesInLedger, type IdentifiedRoute } from "./identities-in-ledger.ts";
import { changedParts, identityOf, type IdentityPart, type RouteIdentity } from "./route-identity.ts";

/** A route, and what the database has recorded for it. */
interface Compared extends IdentifiedRoute {
  readonly recorded: RecordedIdentity | undefined;
  /** What it has had so far, if that is known. */
  readonly before: RouteIdentity | undefined;
  /** Its names, and the hash of its webhook's path. By the path, a route is found after a rename without `formerNames`. */
  readonly places: readonly string[];
}

/** An identity whose ids are looked for, except those of the producer `otherThan`. */
type Old = RouteIdentity & { readonly otherThan?: string | undefined };

/** Makes the check of a consumer's routes. It rejects with `identity-changed` or `rights-missing`, and otherwise records what is new. */
export const compareIdentities =
  (definition: ConsumerDefinition): UseCheck =>
  async (connection, isOwn) => {
    const { name: consumer, schema } = definition;
    const { mayRead, mayRecord, seesRoutes, grant } = await identityRights(connection);
    if (!mayRead || (isOwn && !mayRecord))
      throw new InboxError(
        "rights-missing",
        `Consumer ${showValue(consumer)} lacks privileges on the table route_identity, so it would not notice if a route's producer or id changes. Run as the role that owns the tables: ${grant};`,
      );
    const rows = await readIdentities(connection, consumer);
    const routes = routesOf(definition, rows);
    // With many schemas, the ids are elsewhere.
    const hasLedger = typeof schema !== "function";
    const unknown = routes.filter(
      ({ name, before, identity }) =>
        !before?.producer && identity.producer && !takesEffects(definition, name),
    );
    const inLedger =
      hasLedger && seesRoutes
        ? await identitiesInLedger(connection, consumer, { routes, unknown })
        : undefined;
    const keeps = async (old: Old): Promise<boolean> =>
      hasLedger ? keepsIds(connection, consumer, old) : old.protect !== "idempotent";
    const news: RecordedIdentity[] = [];
    for (const route of routes) {
      const identity = JSON.stringify(route.identity);
      const former = await judge({ ...route, before: inLedger?.get(route.name) ?? route.before }, keeps);
      const lacking = route.places.filter(
        (name) => !rows.some((row) => row.name === name && row.identity === identity),
      );
      news.push(...lacking.map((name) => ({ name, identity, former })));
    }
    // A caller may roll back, and its transaction would hold these rows. The first connection of our own records them.
    if (news.length === 0 || !isOwn) return;
    await Promise.all([
      connection.rows("begin isolation level read committed"),
      connection.rows(noJit),
      recordIdentities(connection, consumer, news),
      connection.rows("commit"),
    ]);
  };

/** Whether a destination sends to a route. Those messages have another producer than the route's format names. */
const takesEffects = ({ destinations = {} }: ConsumerDefinition, name: string): boolean =>
  Object.values(destinations).some((one) =>
    ["route", "failureRoute", "resultRoute"].some((option) => property(one, option) === name),
  );

const routesOf = (consumer: ConsumerDefinition, rows: readonly RecordedIdentity[]): readonly Compared[] =>
  Object.entries(consumer.routes).map(([name, definition]) => {
    const names = namesOf(name, definition);
    // A path may be the only secret of a sender that cannot sign.
    const path = definition.webhook && `/${hash("sha256", pathOf(name, definition.webhook))}`;
    const recorded = rows.find((row) => names.includes(row.name)) ?? rows.find((row) => row.name === path);
    return {
      name,
      names,
      definition,
      identity: identityOf(definition, consumer),
      recorded,
      before: recorded && (JSON.parse(recorded.identity) as RouteIdentity),
      places: [...new Set([...names, path ?? []].flat())],
    };
  });

/** Resolves with the identity to which a rollback may return. Rejects with `identity-changed`. */
async function judge(route: Compared, keeps: (old: Old) => Promise<boolean>): Promise<string | undefined> {
  const { identity, before, recorded, definition } = route;
  if (before === undefined) return undefined;
  const [was, is] = [JSON.stringify(before), JSON.stringify(identity)];
  if (was === is) return recorded?.former;
  const changed = changedParts(before, identity);
  // Replicas with both definitions start in any order, and the older one cannot have a line that accepts the newer.
  const isRollback = recorded?.former === is;
  if (isRollback || changed.every((part) => definition.acceptChangeFrom?.[part] === before[part])) return was;
  if (!(await keeps(before))) return undefined;
  // A name may take the place of a function or a field that has always given that name.
  if (changed.join() === "producer" && !(await keeps({ ...before, otherThan: identity.producer })))
    return was;
  throw refusal(route, changed);
}

/** An id does not name its route, so any id of the old producer counts. */
const keepsIds = (
  connection: Connection,
  consumer: string,
  { protect, producer, otherThan }: Old,
): Promise<boolean> =>
  protect === "ids"
    ? hasIds(connection, consumer, {
        producer: producer && isFixed(producer) ? producer : undefined,
        otherThan,
      })
    : hasPositions(connection, consumer, protect!);

function refusal({ name, before, identity }: Compared, changed: readonly IdentityPart[]): InboxError {
  const shown = (of: RouteIdentity): string =>
    changed.map((part) => `${part}: ${JSON.stringify(of[part])}`).join(", ");
  return new InboxError(
    "identity-changed",
    `routes.${name}: The route had ${shown(before!)}, and now has ${shown(identity)}. It would not recognize the messages that it has ` +
      "applied, and would apply their duplicates again. Restore what it had. Or, if none of those messages can come again, add this to the " +
      `route: acceptChangeFrom: { ${shown(before!)} }`,
  );
}
