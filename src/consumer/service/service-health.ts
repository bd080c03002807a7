import type { Run, RunHealth } from "../../inbox/run/run.ts";
import type { Work, WorkHealth } from "../../inbox/run/work.ts";
import type { Relay } from "../../relay/create-relay.ts";
import type { DestinationHealth } from "../../relay/destination-health.ts";

/** How all parts of a service are doing. */
export interface ServiceHealth {
  /** `ok`: all parts work. `degraded`: one does not, or has something stuck, and a restart would not help. `stopping`: the service stops, or has stopped. */
  readonly status: "ok" | "degraded" | "stopping";
  /** Routes by their names, or by their paths if they have a webhook. */
  readonly runs: Readonly<Record<string, RunHealth | WorkHealth>>;
  /** One entry with the health of each destination, or no entry if the consumer has no destinations. */
  readonly relays: readonly Readonly<Record<string, DestinationHealth>>[];
}

/** Asks all parts. */
export async function serviceHealth(
  running: ReadonlyMap<string, Run | Work>,
  ownRelay: Relay | undefined,
  stopping: AbortSignal,
): Promise<ServiceHealth> {
  const runs = await Promise.all(
    [...running].map(async ([name, part]) => [name, await part.health()] as const),
  );
  const relays = ownRelay === undefined ? [] : [ownRelay.health()];
  const isWell =
    runs.every(([, { status, stuck }]) => status === "ok" && stuck === undefined) &&
    relays
      .flatMap((relay) => Object.values(relay))
      .every(({ state, stuck }) => state === "open" && stuck === undefined);
  const status = stopping.aborted ? "stopping" : isWell ? "ok" : "degraded";
  return { status, runs: Object.fromEntries(runs), relays };
}
