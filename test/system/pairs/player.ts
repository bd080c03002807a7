// What is built with each version of the product. The processes that play cases load it, and so do the modules of their commands.
import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { play } from "./play.ts";
import { worlds, type Job } from "./world/world.ts";

export { consumerFor, runAsCommand } from "./world/commands.ts";
export { correctionFor } from "./world/corrections.ts";
export { createTemplates } from "./world/database.ts";

function crash(error: unknown): never {
  console.error(error);
  process.exit(1);
}

/** The share of the last seconds in which this process was busy. */
let busy = 0;

/**
 * Resolves when this process has had time to spare for a moment. So a slow machine plays fewer cases at a time, and the product's own
 * time limits keep their meaning.
 */
async function untilQuiet(): Promise<void> {
  for (;;) {
    const since = performance.eventLoopUtilization();
    await sleep(600);
    const { utilization } = performance.eventLoopUtilization(since);
    busy += (utilization - busy) / 4;
    if (worlds.size === 0 || Math.max(busy, utilization) < 0.65) return;
  }
}

/** Plays the cases that the parent process sends, side by side. */
export function serve(): void {
  // Each command that handles messages listens for signals.
  process.setMaxListeners(0);
  const current = new AsyncLocalStorage<string>();
  let admitted = Promise.resolve();
  process.on("message", (job: Job) => {
    admitted = admitted.then(untilQuiet);
    admitted
      .then(() => current.run(job.id, play, job))
      .then((played) => process.send!({ id: job.id, played }), crash);
  });
  // Such an error would end a real service. After its case, it only says that the database is gone.
  process.on("unhandledRejection", (error) => {
    const id = current.getStore();
    if (id === undefined) throw error;
    worlds.get(id)?.oracle.fail("the service keeps running", String((error as Error).stack));
  });
  process.on("disconnect", () => process.exit());
  process.send!("ready");
}
