import { refuseOption } from "../message/refuse-option.ts";
import type { ReplaySource } from "../operate/replay/replay-source.ts";
import { storedBodies, type StoredBodiesOptions as CurrentOptions } from "../operate/replay/stored-bodies.ts";
import { warnOfNames } from "../options/known-options.ts";
import { homeOf } from "../store/many-schemas/home.ts";
import { ownerFinder } from "./inference/other-tenants.ts";
import { adapt, notBoth, warnOfOption } from "./old-options.ts";

/** The values of `include`. */
export const storedParts = ["pending", "retried", "repaired", "open"] as const;

/** @deprecated Use the option `quarantined`. */
export type StoredPart = (typeof storedParts)[number];

/** The options of `replayStored`. */
export interface StoredBodiesOptions extends CurrentOptions {
  /** @deprecated Use `quarantined`. */
  readonly include?: readonly StoredPart[] | undefined;
}

/** What each part asks of a row `w` of the table `waiting`. */
const conditions: Readonly<Record<StoredPart, string>> = {
  pending: "w.state <> 'quarantined'",
  open: "w.state = 'quarantined'",
  retried: "w.position in (select q.position from inbox.quarantine q where q.status = 'retried')",
  repaired: "w.position in (select q.position from inbox.quarantine q where q.status = 'repaired')",
};

function include(parts: readonly StoredPart[]): object {
  const given: unknown = parts;
  if (!Array.isArray(given) || !parts.every((part) => storedParts.includes(part)))
    refuseOption(`include must be a list of ${storedParts.join(", ")}`, parts);
  if (parts.includes("retried") || parts.includes("repaired"))
    warnOfOption(
      "include finds retried and repaired messages only until they are applied. Then their bodies are deleted.",
    );
  const chosen = storedParts.filter((part) => parts.includes(part));
  return { condition: chosen.map((part) => conditions[part]).join(" or ") || "false" };
}

/** Replays the messages that are stored for a consumer, and not applied. */
export function replayStored(options: StoredBodiesOptions): ReplaySource {
  notBoth({ include: options.include, quarantined: options.quarantined });
  const current: CurrentOptions =
    options.include === undefined ? options : { ...adapt(options, { include }), quarantined: true };
  warnOfNames("replayStored: ", current, { store: true, consumer: true, quarantined: true });
  return {
    name: `stored:${current.consumer}`,
    isRepeatable: true,
    async open() {
      const home = await homeOf(current.store, current.consumer);
      return storedBodies(current, { home, inferOwner: home && ownerFinder(current.store, home) });
    },
  };
}
