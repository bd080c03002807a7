import type { InboxError } from "../../errors.ts";
import type { Permits } from "../../util/permits.ts";
import { tableLocks } from "../../store/locks.ts";
import { inTime } from "../../store/many-schemas/in-time.ts";
import type { SchemaStores } from "../../store/many-schemas/schema-stores.ts";
import type { Store } from "../../store/store.ts";
import type { RouteEngine } from "../engine.ts";
import type { Handler } from "../handler.ts";
import type { LaneContext } from "../lane-context.ts";
import { storeAnswers } from "../outage/store-answers.ts";
import type { Wakers } from "../worker/wakers.ts";
import type { Host, WorkerParts } from "../worker/worker.ts";
import type { SchemaScan } from "./schema-scan.ts";

/** The engine of one schema. */
export interface SchemaEngine {
  readonly engine: RouteEngine;
  readonly context: LaneContext;
  readonly wakers: Wakers;
}

export interface DetourParts {
  readonly store?: Store;
  readonly handler?: Handler;
}

export interface SchemaEngines {
  /** See `homeRecorder`. */
  readonly recordAtHome: () => Promise<unknown>;
  readonly stores: SchemaStores;
  readonly engineOf: (schema: string) => SchemaEngine;
  /** Makes the engine of a consumer in `home`, for messages of a schema that is away. It needs a handler only to give them back. */
  readonly detourOf: (consumer: string, parts?: DetourParts) => RouteEngine;
}

/** What the schemas of one run share. */
export interface SchemasRun extends SchemaEngines {
  readonly run: WorkerParts;
  readonly stopping: AbortSignal;
  readonly host: Host;
  readonly scan: SchemaScan;
  /** For transactions. */
  readonly lanes: Permits;
  /** For waiting in the line of the pool. */
  readonly asking: Permits;
  /** For workers that have settled nothing yet. In a burst, the other schemas wait without one, which takes less memory. */
  readonly starts: Permits;
  /** For schemas that get back what was kept for them. */
  readonly returns: Permits;
  /** Called when all messages of a schema that does not exist are kept in `home`. */
  readonly onMissing: (schema: string) => void;
  /** Called if another consumer took over from this one. */
  readonly onRetired: (error: InboxError) => void;
}

/** A transaction that takes longer may wait for a lock. Then it no longer keeps its lane from other schemas. */
export const longTransactionMs = 2_000;

/** Whether a schema answers soon. The server measures the time, so a wait for a connection does not count. */
export const answers = (store: Store): Promise<boolean> => storeAnswers(inTime(store));

/** Whether a schema is locked or does not answer, although `home` does. Otherwise the whole database is away, or the pool is full. */
export async function isAway({ stores }: SchemaEngines, schema: string): Promise<boolean> {
  const [own, home] = await Promise.all([answers(stores.storeOf(schema)), answers(stores.home)]);
  if (!own || !home) return home;
  const locks = await tableLocks(stores.storeOf(schema)).catch(() => []);
  return locks.length > 0;
}

/** Whether only this schema is paused. The source goes on for the others, so its messages cannot wait at the broker. */
export const isPausedAlone = ({ run, engineOf }: SchemasRun, schema: string): boolean =>
  run.mode === "inline" && engineOf(schema).context.pause.isOn && !run.context.pause.isOn;
