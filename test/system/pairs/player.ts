// What is built with each version of the product. The processes that play cases load it, and so do the modules of their commands.
import { play } from "./play.ts";
import type { Job } from "./world/world.ts";

export { consumerFor, runAsCommand } from "./world/commands.ts";
export { correctionFor } from "./world/corrections.ts";
export { createTemplates } from "./world/database.ts";

/** Plays the cases that the parent process sends, side by side. */
export function serve(): void {
  // Each command that handles messages listens for signals.
  process.setMaxListeners(0);
  process.on("message", (job: Job) => void play(job).then((played) => process.send!({ id: job.id, played })));
  process.on("disconnect", () => process.exit());
  process.send!("ready");
}
