import { resolve } from "node:path";
import { ndjson, type NdjsonOptions } from "../../brokers/files/ndjson.ts";
import type { CheckpointStore } from "../../brokers/files/checkpoint.ts";
import type { Source } from "../../inbox/source.ts";

/** How the source of a replay is read. */
export interface ReplayPlace {
  /** The name under which messages are processed. */
  readonly consumer: string;
  /** Whether this run continues an earlier one that did not reach its end. */
  readonly resumes: boolean;
  /** Where the source can store how far it is. */
  readonly checkpoints: CheckpointStore;
  /** Whether it is only read for a plan. Then it must not store how far it is. */
  readonly planning: boolean;
}

/** Where a replay's messages come from. */
export interface ReplaySource {
  /** A run continues an earlier one only if their sources have the same name. */
  readonly name: string;
  /** Returns the source for one run or plan. */
  open(place: ReplayPlace): Source | Promise<Source>;
}

/** Opens a source so that it remembers nothing. */
export const openForPlan = async (source: ReplaySource, consumer: string): Promise<Source> =>
  source.open({
    consumer,
    resumes: false,
    planning: true,
    checkpoints: { load: () => Promise.resolve(undefined), save: () => Promise.resolve() },
  });

/** The lines of a file, as `ndjson` reads them. */
export const replayFile = (
  options: Omit<NdjsonOptions, "from" | "checkpoints"> & { readonly from: string },
): ReplaySource => ({
  name: `ndjson:${resolve(options.from)}`,
  open: ({ checkpoints, planning }) =>
    ndjson({ ...options, checkpoints: planning ? undefined : checkpoints }),
});
