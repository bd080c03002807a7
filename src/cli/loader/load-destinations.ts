import type { RelayOptions } from "../../relay.ts";
import type { Opened } from "../command.ts";
import type { Config } from "./config.ts";
import { UsageError } from "../exit-codes.ts";

/** What an exported function `destinations` gets. */
type DestinationsContext = Pick<Opened, "store" | "pool">;

/** `export const relay`: options of `createRelay`, without store and destinations. */
export type RelaySettings = Omit<RelayOptions, "store" | "destinations">;

/**
 * The destinations of a module: an object, or the answer of a function. Throws a usage error for anything else. Errors of the
 * function are passed on.
 */
export async function loadDestinations(
  { destinations }: Config,
  context: DestinationsContext,
): Promise<RelayOptions["destinations"]> {
  const made: unknown =
    typeof destinations === "function"
      ? await (destinations as (context: DestinationsContext) => unknown)(context)
      : destinations;
  if (typeof made === "object" && made !== null && Object.keys(made).length > 0) {
    return made as RelayOptions["destinations"];
  }
  throw new UsageError(
    "There are no destinations. Name a module with --config that has: " +
      "export const destinations = { email: httpDestination({ url }) }, or a function that returns them.",
  );
}

/** The relay's settings of a module. Throws a usage error unless they are an object. */
export function relaySettings({ relay }: Config): RelaySettings {
  if (relay === undefined) return {};
  if (typeof relay !== "object" || relay === null || "store" in relay || "destinations" in relay) {
    throw new UsageError('"relay" must be an object of relay options, without store and destinations.');
  }
  return relay;
}
