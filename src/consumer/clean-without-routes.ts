// The workers of routes do a consumer's cleanup. A consumer that only sends has none.
import { setTimeout } from "node:timers/promises";
import { ignore } from "../errors.ts";
import { createCleanup } from "../inbox/maintenance/cleanup.ts";
import { usualPace } from "../inbox/maintenance/effort.ts";
import { retentionFrom } from "../inbox/options.ts";
import type { StoreCore } from "../store/connection.ts";
import { isSchemaStores } from "../store/many-schemas/schema-stores.ts";
import { isStoreAway } from "../store/outage.ts";
import { reportUse } from "../store/retention/report-use.ts";
import { within } from "../util/within.ts";
import type { OpenConsumer } from "./open-consumer.ts";

/** Records the option `retention` of a consumer without routes, so that the cleanup keeps the ids of its effects for so long. */
export async function recordRetention({ definition, routes }: OpenConsumer, store: StoreCore): Promise<void> {
  const { name, retention } = definition;
  if (routes.size === 0 && retention !== undefined)
    await reportUse(store, name, { retentionMs: retentionFrom(retention), fromQueue: false });
}

/** Cleans each schema now and every ten minutes, until you call the returned function. Its timer keeps the process alive. */
export function cleanWithoutRoutes(opened: OpenConsumer): () => Promise<void> {
  const { store: all, log } = opened;
  const stopping = new AbortController();
  const { signal } = stopping;

  function report(error: unknown): void {
    if (signal.aborted || isStoreAway(error)) return;
    const text = "Old effects could not be deleted. This is tried again every ten minutes";
    log.failed("cleanup", text, error, "error");
  }

  async function clean(store: StoreCore): Promise<void> {
    await recordRetention(opened, store);
    await createCleanup({ store, log, background: true }).once({ signal, notWithinMs: usualPace.everyMs });
  }

  async function cleanAll(): Promise<void> {
    const stores = isSchemaStores(all)
      ? [all.home, ...(await all.list()).map((name) => all.storeOf(name))]
      : [all];
    for (const store of stores) if (!signal.aborted) await clean(store).catch(report);
  }

  async function repeat(): Promise<void> {
    while (!signal.aborted) {
      await cleanAll().catch(report);
      await setTimeout(usualPace.everyMs, undefined, { signal }).catch(ignore);
    }
  }

  const ended = repeat();
  return async () => {
    stopping.abort();
    // Only if the database hangs does a part take longer.
    await within(ended, 1_000);
  };
}
