import type pg from "pg";
import { defineConsumer } from "../../src/index.ts";
import type { Handler, Source } from "../../src/index.ts";
import type { InboxOptions } from "../../src/inbox/options.ts";
import type { Limits } from "../../src/inbox/limits.ts";
import type { RunHealth, RunOptions } from "../../src/inbox/run/run.ts";
import { tuning } from "../../src/util/tuning.ts";

/** A consumer with one handler. */
export interface OneHandler {
  readonly pool: pg.Pool;
  readonly schema: string;
  readonly name: string;
  /** Without one, it handles what `accept` has stored. */
  readonly source: Source | undefined;
  readonly handler: Handler;
  readonly options: Pick<
    InboxOptions,
    "lanes" | "maxBatch" | "maxCrashes" | "retry" | "order" | "protect" | "transactions"
  >;
  readonly run: RunOptions;
  /** In place of the inbox's usual limits. */
  readonly limits?: Partial<Limits> | undefined;
}

export interface Started {
  readonly finished: Promise<unknown>;
  stop(): Promise<unknown>;
  /** Only for a consumer with a source. */
  health(): Promise<RunHealth>;
}

/** Declares a consumer whose one route is `main`, and starts it. */
export async function startDeclared(consumer: OneHandler): Promise<Started> {
  const { pool, schema, name, source, handler, limits } = consumer;
  const { transactions, ...options } = consumer.options;
  const { mode, maxInHand, maxInHandBytes, ...ofWorker } = consumer.run;
  const service = await defineConsumer({
    ...options,
    ...ofWorker,
    ...({ [tuning]: limits } as object),
    pool,
    schema,
    name,
    routes: {
      main: {
        handler,
        transactions,
        keyless: "parallel",
        mode,
        maxInHand,
        maxInHandBytes,
        formerNames: [source?.name ?? ""],
        // The source exists already, and reads with the format that the route has.
        format: source?.format,
        source: source && (({ identity }) => ({ ...source, format: identity })),
      },
    },
  }).start({ port: false, signals: false });
  return { ...service, health: async () => (await service.health()).runs["main"] as RunHealth };
}
