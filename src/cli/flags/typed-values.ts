import type { Command } from "commander";
import { showList, showValue } from "../../util/show-value.ts";
import { knownConsumers } from "../../store/queue/pauses.ts";
import { queueStatus } from "../../store/queue/queue-status.ts";
import { listRetention } from "../../store/retention/list-retention.ts";
import type { Store } from "../../store/store.ts";
import type { Io } from "../io.ts";
import { duration } from "./options.ts";
import { minutesWarning } from "../../util/duration.ts";
import { readRouteNames } from "../../store/queue/route-names.ts";
import { destinationHistories } from "../../store/history/destination-history.ts";
import { ifAllowed } from "../../operate/show-history.ts";

/** For each kind of name: how to find those that are in use, and what to say of another one. */
const kinds = {
  consumer: {
    known: async (store: Store) => [
      ...(await listRetention(store)).map(({ consumer }) => consumer),
      ...(await knownConsumers(store)),
    ],
    text: "is known here. Known consumers",
  },
  destination: {
    known: async (store: Store) =>
      [...(await queueStatus(store, 1)), ...((await ifAllowed(destinationHistories(store))) ?? [])].flatMap(
        (row) => row.destination ?? [],
      ),
    text: "is in use here. Destinations in use",
  },
  route: {
    known: async (store: Store) => (await readRouteNames(store)).all.map(({ route }) => route),
    text: "is known here, so this looks for a source with that name. Known routes",
  },
};

/** Warns of each name that has not used the schema, if others have. It may be deployed later, so this is not an error. */
export async function warnOfUnknown(
  io: Io,
  store: Store,
  names: Partial<Record<keyof typeof kinds, readonly (string | undefined)[]>>,
): Promise<void> {
  for (const kind of ["consumer", "destination", "route"] as const) {
    const given = names[kind]?.filter((name) => name !== undefined) ?? [];
    // If the tables cannot be read, the command fails next, and explains why.
    const known = new Set(given.length === 0 ? [] : await kinds[kind].known(store).catch(() => []));
    const others = showList([...known].map((name) => showValue(name)));
    for (const name of given.filter((one) => known.size > 0 && !known.has(one)))
      io.say(`warning: No ${kind} ${showValue(name)} ${kinds[kind].text}: ${others}.`);
  }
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
    const isTyped = command.getOptionValueSource(name) === "cli";
    if (option.parseArg === duration && isTyped && !shortByNature.includes(name))
      warnOfMinutes(io, command.getOptionValue(name) as number);
  }
}
