import { invalidOption } from "../errors.ts";
import { descentOf } from "../message/descent.ts";
import { turnAwayAdvice } from "../message/refusal-reason.ts";
import { showList, showValue } from "../util/show-value.ts";
import { aText, checkOptions } from "../util/options/option-rules.ts";
import type { StoreCore } from "../store/connection.ts";
import { homeOf, schemasBeside } from "../store/many-schemas/home.ts";
import { inTime } from "../store/many-schemas/in-time.ts";
import {
  isSamePart,
  lastPartDecisions,
  listPausedParts,
  partName,
  type Pausable,
} from "../store/queue/part-pauses.ts";
import { listPaused } from "../store/queue/pauses.ts";
import { readRouteNames, routesThatTurnAway } from "../store/queue/route-names.ts";
import { refuseUnknown } from "./known-names.ts";

/** The routes that have left a trace in a schema. */
const routesIn = async (store: StoreCore): Promise<readonly Pausable[]> => [
  ...(await readRouteNames(store)).all,
  ...(await lastPartDecisions(store)),
];

/** A correction reports the routes of its module, but nobody means it who names only a route. */
const isCorrection = ({ consumer = "" }: Pausable): boolean => descentOf(consumer)?.isCorrection === true;

/**
 * Resolves with the part that a request names, and with the consumer of a route. Throws `invalid-option` for a name that no process has
 * used, because a typing error would pause nothing.
 */
export async function findPart(store: StoreCore, given: Pausable): Promise<Pausable> {
  checkOptions("pause: ", given, { consumer: aText, route: aText, destination: aText });
  const { consumer, route, destination } = given;
  if ((route === undefined) === (destination === undefined) || (consumer && destination) !== undefined)
    throw invalidOption("Name either a route, with its consumer, or a destination.");
  if (destination !== undefined) {
    await refuseUnknown(store, { kind: "destination", name: destination });
    return { destination };
  }
  const known: Pausable[] = [];
  const matching = (): readonly Pausable[] => known.filter((one) => one.route === route);
  // With many schemas, calls leave no trace in the schema `inbox`, whose pause holds for all.
  for (const schema of new Set([store.schema, ...(await schemasBeside(store))])) {
    const parts = await (schema === store.schema
      ? routesIn(store)
      : routesIn(inTime({ ...store, schema })).catch(() => []));
    known.push(
      ...parts.filter((one) => one.route && (consumer ? one.consumer === consumer : !isCorrection(one))),
    );
    if (matching().length > 0) break;
  }
  const owners = [...new Set(matching().map((one) => one.consumer))];
  if (owners.length === 1) return { consumer: owners[0], route };
  const listOf = (names: readonly unknown[]): string =>
    [...new Set(names)].map((name) => showValue(name)).join(", ");
  if (owners.length > 1)
    throw invalidOption(
      `Several consumers have a route ${showValue(route)}. Name one of ${showList(owners.map((name) => showValue(name)))}.`,
    );
  const others =
    known.length === 0
      ? "If no process has reported it yet, run the command with the --module that declares it."
      : `There are: ${listOf(known.map((one) => one.route))}.`;
  const of = consumer === undefined ? "" : ` of ${showValue(consumer)}`;
  throw invalidOption(`No route ${showValue(route)}${of} is known here. ${others}`);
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
