import { setTimeout as sleep } from "node:timers/promises";
import { ignore } from "../errors.ts";
import type { SchemaStores } from "../store/many-schemas/schema-stores.ts";
import { within } from "../util/within.ts";

export interface TourParts {
  readonly stores: SchemaStores;
  /** How long a round takes, in milliseconds. It takes longer with many schemas, because there are at most 50 visits a second. */
  readonly roundMs: number;
  /** Called before each round with the schemas there are now. */
  readonly begin: (schemas: readonly string[]) => Promise<void>;
  /** Called for one schema after another. If it rejects, the schema is visited again in the next round. */
  readonly visit: (schema: string) => Promise<void>;
}

const shortestPauseMs = 20;
const longVisitMs = 1_000;
/** A schema that does not answer keeps a connection. */
const mostLongVisits = 2;

/**
 * Visits all schemas in turn until the signal is aborted, so that those without work cost little. Then it ends within a second, even if a
 * schema does not answer. Never rejects.
 */
export async function tour({ stores, roundMs, begin, visit }: TourParts, signal: AbortSignal): Promise<void> {
  let visits = 0;
  const pause = (ms: number): Promise<unknown> => sleep(ms, undefined, { signal, ref: false }).catch(ignore);
  while (!signal.aborted) {
    const schemas = await stores.list().catch((): readonly string[] => []);
    await begin(schemas).catch(ignore);
    for (const schema of schemas) {
      while (visits === mostLongVisits && !signal.aborted) await pause(longVisitMs);
      if (signal.aborted) return;
      visits++;
      await within(
        visit(schema)
          .catch(ignore)
          .finally(() => visits--),
        longVisitMs,
      );
      await pause(Math.max(shortestPauseMs, roundMs / schemas.length));
    }
    if (schemas.length === 0) await pause(roundMs);
  }
}
