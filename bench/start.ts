import { spawn } from "node:child_process";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { bundle } from "../scripts/bundle.ts";

// What is measured runs as JavaScript, as the published package does: the loader that runs TypeScript adds a call to
// every function it makes, which cost the inbox a third of its own time.
const [first, ...others] = process.argv.slice(2);
if (first === undefined || first.startsWith("-")) {
  const { benchWorkloads } = await import("./turns/main.ts");
  await benchWorkloads(process.argv.slice(2));
} else if (first === "after-crash") {
  const { benchAfterCrash } = await import("./after-crash/main.ts");
  await benchAfterCrash();
} else if (first === "interfaces") {
  const { benchInterfaces } = await import("./interfaces/main.ts");
  await benchInterfaces(others);
} else if (first === "recovery") {
  const { benchRecovery } = await import("./recovery/main.ts");
  await benchRecovery(others);
} else if (first === "waits") {
  const { benchWaits } = await import("./waits/main.ts");
  await benchWaits(others);
} else if (first === "ordinary") {
  const { benchOrdinary } = await import("./ordinary/main.ts");
  await benchOrdinary(others);
} else if (first === "idle") {
  const { benchIdle } = await import("./idle.ts");
  await benchIdle(others);
} else {
  if (first === "pages") {
    const { generatePrismaClient } = await import("../test/orm/prisma-client.ts");
    const client = await bundle(join(import.meta.dirname, "..", await generatePrismaClient()));
    process.env["PRISMA_CLIENT"] = pathToFileURL(client).href;
  }
  const child = spawn(
    process.execPath,
    [await bundle(join(import.meta.dirname, "main.ts")), ...process.argv.slice(2)],
    { stdio: "inherit" },
  );
  child.on("exit", (code, signal) => {
    process.exitCode = code ?? (signal === null ? 1 : 128);
  });
  process.on("SIGINT", () => child.kill("SIGINT"));
}
