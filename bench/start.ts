import { execFileSync, spawn } from "node:child_process";
import { join } from "node:path";
import { bundle } from "../scripts/bundle.ts";

// What is measured runs as JavaScript, as the published package does: the loader that runs TypeScript adds a call to
// every function it makes, which cost the inbox a third of its own time.
const [first, ...others] = process.argv.slice(2);
if (first === "sources") {
  // Here only its consumers are measured, each a process of its own.
  const { benchSources } = await import("./sources/main.ts");
  process.exitCode = await benchSources(others);
} else if (first === "workloads") {
  const { benchWorkloads } = await import("./workloads/main.ts");
  await benchWorkloads(others);
} else if (first === "after-crash") {
  const { benchAfterCrash } = await import("./sources/after-crash.ts");
  await benchAfterCrash();
} else if (first === "relay") {
  const { relayBench } = await import("./relay/main.ts");
  await relayBench(others);
} else if (first === "rate-limit") {
  const { benchRateLimit } = await import("./relay/rate-limit.ts");
  await benchRateLimit(others);
} else if (first === "cold-start") {
  const { benchColdStart } = await import("./cold-start.ts");
  await benchColdStart(newerNode());
} else if (first === "service") {
  const { benchService } = await import("./service/main.ts");
  await benchService(others);
} else if (first === "idle") {
  const { benchIdle } = await import("./idle.ts");
  await benchIdle(others);
} else if (first === "senders") {
  const { benchSenders } = await import("./senders.ts");
  await benchSenders({ usual: others.includes("--quick") ? 30 : 300 });
} else if (first === "webhooks") {
  const { benchWebhooks } = await import("./webhooks/main.ts");
  await benchWebhooks(others);
} else if (first === "draw") {
  const { drawAll } = await import("./curves/draw.ts");
  drawAll();
} else {
  const child = spawn(
    first === "peers" ? newerNode() : process.execPath,
    [await bundle(join(import.meta.dirname, "main.ts")), ...process.argv.slice(2)],
    { stdio: "inherit" },
  );
  child.on("exit", (code, signal) => {
    process.exitCode = code ?? (signal === null ? 1 : 128);
  });
  process.on("SIGINT", () => child.kill("SIGINT"));
}

/** This Node.js if it is new enough for what the inbox is compared with, or else one from the registry. */
function newerNode(): string {
  if (Number(process.versions.node.split(".")[0]) >= 24) return process.execPath;
  const ask = ["-y", "-p", "node@24", "node", "-p", "process.execPath"];
  return execFileSync("npx", ask, { encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] }).trim();
}
