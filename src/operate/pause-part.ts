import { invalidOption } from "../errors.ts";
import { descentOf } from "../message/descent.ts";
import { turnAwayAdvice } from "../message/refusal-reason.ts";
import { showList, showValue } from "../util/show-value.ts";
import { aText, checkOptions } from "../util/options/option-rules.ts";
import type { StoreCore } from "../store/connection.ts";
import { findSchemas } from "../store/many-schemas/find-schemas.ts";
import { homeOf } from "../store/many-schemas/home.ts";
import { inTime } from "../store/many-schemas/in-time.ts";
import { isSamePart, listPausedParts, partName, type Pausable } from "../store/queue/part-pauses.ts";
import { listPaused } from "../store/queue/pauses.ts";
import { queueStatus } from "../store/queue/queue-status.ts";
import { readRouteNames, routesThatTurnAway } from "../store/queue/route-names.ts";

/** The routes and destinations that have left a trace in a schema. */
async function partsIn(store: StoreCore): Promise<readonly Pausable[]> {
  const destinations = (await queueStatus(store, 1)).filter(({ destination }) => destination !== undefined);
  return [...(await readRouteNames(store)).all, ...destinations, ...(await listPausedParts(store))];
}

/** A correction reports the routes of its module, but nobody means it who names only a route. */
const isCorrection = ({ consumer = "" }: Pausable): boolean => descentOf(consumer)?.isCorrection === true;

/** With many schemas, relays and calls leave no trace in the schema `inbox`, whose pause holds for all. */
async function* otherSchemas(store: StoreCore): AsyncGenerator<StoreCore> {
  if (store.schema !== "inbox") return;
  for (const schema of await findSchemas(store.driver))
    if (schema !== "inbox") yield inTime({ ...store, schema });
}

/**
 * Resolves with the part that a request names, and with the consumer of a route. Throws `invalid-option` for a name that no process has
 * used, because a typing error would pause nothing. `declared`: parts that exist in any case.
 */
export async function findPart(
  store: StoreCore,
  given: Pausable,
  declared: readonly Pausable[] = [],
): Promise<Pausable> {
  checkOptions("pause: ", given, { consumer: aText, route: aText, destination: aText });
  const { consumer, route, destination } = given;
  if ((route === undefined) === (destination === undefined) || (consumer && destination) !== undefined)
    throw invalidOption("Name either a route, with its consumer, or a destination.");
  const kind = route === undefined ? "destination" : "route";
  const ofKind = (parts: readonly Pausable[]): readonly Pausable[] =>
    parts.filter(
      (one) => one[kind] !== undefined && (consumer ? one.consumer === consumer : !isCorrection(one)),
    );
  const known = [...ofKind([...declared, ...(await partsIn(store))])];
  const matching = (): readonly Pausable[] => known.filter((one) => one[kind] === given[kind]);
  if (matching().length === 0)
    for await (const other of otherSchemas(store)) {
      // The schema of another application does not obey the pause, and this role may not read it.
      const parts = await homeOf(other)
        .then((home) => (home === undefined ? [] : partsIn(other)))
        .catch(() => []);
      known.push(...ofKind(parts));
      if (matching().length > 0) break;
    }
  const owners = [...new Set(matching().map((one) => one.consumer))];
  if (owners.length === 1) return kind === "route" ? { consumer: owners[0], route } : { destination };
  const listOf = (names: readonly unknown[]): string =>
    [...new Set(names)].map((name) => showValue(name)).join(", ");
  if (owners.length > 1)
    throw invalidOption(
      `Several consumers have a route ${showValue(route)}. Name one of ${showList(owners.map((name) => showValue(name)))}.`,
    );
  const others =
    known.length === 0
      ? "If no process has reported it yet, run the command with the --module that declares it."
      : `There are: ${listOf(known.map((one) => one[kind]))}.`;
  const of = consumer === undefined ? "" : ` of ${showValue(consumer)}`;
  throw invalidOption(`No ${kind} ${showValue(given[kind])}${of} is known here. ${others}`);
}

/** A warning if the pause of a consumer or a route makes routes turn requests away. */
export async function turnAwayText(
  store: StoreCore,
  { consumer, route }: Pausable,
): Promise<string | undefined> {
  // The pause is recorded already, and a role may lack the right to read the routes.
  const all = consumer === undefined ? [] : await routesThatTurnAway(store, consumer).catch(() => []);
  const routes = all.filter((name) => name === (route ?? name));
  return routes.length === 0
    ? undefined
    : `Requests to ${showList(routes)} are turned away. ${turnAwayAdvice}`;
}

/** The pauses that still hold for a consumer or a part when its own pause is over. */
export async function otherPauses(store: StoreCore, own: Pausable): Promise<readonly string[]> {
  const home = await homeOf(store, own.consumer).catch(() => undefined);
  const found: string[] = [];
  for (const from of home === undefined ? [store] : [store, home.store]) {
    const all: readonly Pausable[] = [...(await listPaused(from)), ...(await listPausedParts(from))];
    // Who resumes a whole consumer expects its effects to flow too.
    const matters = (one: Pausable): boolean =>
      isSamePart(one, own)
        ? from !== store
        : (own.route ?? own.destination) === undefined
          ? one.consumer === (one.destination === undefined ? own.consumer : undefined)
          : own.route !== undefined && one.consumer === own.consumer && one.route === undefined;
    const where = from === store ? "" : ' in the schema "inbox", which holds for all';
    found.push(...all.filter(matters).map((one) => partName(one, showValue) + where));
  }
  return found;
}
