import type { Command } from "commander";
import { showList, showValue } from "../../message/show-value.ts";
import { knownConsumers } from "../../store/queue/pauses.ts";
import { queueStatus } from "../../store/queue/queue-status.ts";
import { listRetention } from "../../store/retention/list-retention.ts";
import type { Store } from "../../store/store.ts";
import type { Io } from "../io.ts";
import { duration } from "./options.ts";
import { minutesWarning } from "../../util/duration.ts";
import { readRouteNames } from "../../store/queue/route-names.ts";

/** Warns of each name that has not used the schema, if others have. It may be deployed later, so this is not an error. */
export async function warnOfUnknownConsumers(
  io: Io,
  store: Store,
  names: readonly (string | undefined)[],
): Promise<void> {
  const given = names.filter((name) => name !== undefined);
  if (given.length === 0) return;
  // If the tables cannot be read, the command fails next, and explains why.
  const known = await consumersIn(store).catch(() => new Set<string>());
  if (known.size === 0) return;
  const others = showList([...known].map((name) => showValue(name)));
  for (const name of given.filter((one) => !known.has(one)))
    io.say(`warning: No consumer ${showValue(name)} is known here. Known consumers: ${others}.`);
}

async function consumersIn(store: Store): Promise<ReadonlySet<string>> {
  const withIds = (await listRetention(store)).map(({ consumer }) => consumer);
  return new Set([...withIds, ...(await knownConsumers(store))]);
}

/** Warns of a destination that has neither effects nor a relay, if others have. */
export async function warnOfUnknownDestination(
  io: Io,
  store: Store,
  name: string | undefined,
): Promise<void> {
  if (name === undefined) return;
  // If the tables cannot be read, the command fails next, and explains why.
  const known = (await queueStatus(store, 1).catch(() => [])).flatMap(({ destination }) => destination ?? []);
  if (known.length === 0 || known.includes(name)) return;
  const others = showList(known.map((one) => showValue(one)));
  io.say(`warning: No destination ${showValue(name)} is in use here. Destinations in use: ${others}.`);
}

/** Warns of a route that no process has reported, if others have been. */
export async function warnOfUnknownRoute(io: Io, store: Store, name: string | undefined): Promise<void> {
  if (name === undefined) return;
  // If the tables cannot be read, the command fails next, and explains why.
  const known = await readRouteNames(store).then(
    ({ all }) => all,
    () => [],
  );
  if (known.length === 0 || known.some(({ route }) => route === name)) return;
  const others = showList([...new Set(known.map(({ route }) => showValue(route)))]);
  io.say(
    `warning: No route ${showValue(name)} is known here, so this looks for a source with that name. Known routes: ${others}.`,
  );
}

/** Warns of a duration that may have been meant in months. */
export function warnOfMinutes(io: Io, ms: number): void {
  const text = minutesWarning(ms);
  if (text !== undefined) io.say(`warning: ${text}`);
}

/** These never last months. */
const shortByNature: readonly string[] = ["margin", "requestTolerance", "every", "skew"];

/** `warnOfMinutes` for each duration among the options of a command. */
export function warnOfDurations(io: Io, command: Command): void {
  for (const option of command.options) {
    const name = option.attributeName();
    if (
      option.parseArg === duration &&
      command.getOptionValueSource(name) === "cli" &&
      !shortByNature.includes(name)
    )
      warnOfMinutes(io, command.getOptionValue(name) as number);
  }
}
