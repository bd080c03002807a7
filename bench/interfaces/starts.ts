// What a new process spends until its imports are done, or until its service has started.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { median } from "../setup.ts";
import { markdownTable, show } from "./markdown.ts";
import { pgBossVersion, withoutPaths } from "./project.ts";
import { runNode, type NodeRun } from "./run-node.ts";

const boss = `pg-boss ${pgBossVersion}`;

const programs: Readonly<Record<string, string>> = {
  "an empty program": "",
  "import pg": `import pg from "pg"; export default pg;`,
  [`import ${boss}`]: `import PgBoss from "pg-boss"; export default PgBoss;`,
  "import the consumer's module": `export { default } from "./shop.mjs";`,
  [`start ${boss}`]: `import PgBoss from "pg-boss";
    const boss = new PgBoss(process.env.DATABASE_URL);
    await boss.start();
    await boss.createQueue("orders");
    await boss.work("orders", async () => {});
    process.emit("started");
    await boss.stop({ graceful: false });
    process.exit();`,
  "start the consumer": `import shop from "./shop.mjs";
    const service = await shop.start({ port: 0, host: "127.0.0.1" });
    process.emit("started");
    await service.stop();
    process.exit();`,
};

/** Runs the programs in turns on a migrated database without messages. Returns a table, and the ratio of the two starts. */
export async function compareStarts(run: NodeRun, rounds: number): Promise<string> {
  const measured = Object.entries(programs).map(([name, code], at) => {
    const file = join(run.project, `start-${at}.mjs`);
    writeFileSync(file, code);
    return { name, file, times: [] as number[] };
  });
  // The first round only warms the disk cache, and lets pg-boss create its tables.
  for (let round = 0; round <= rounds; round++)
    for (const { file, times } of measured) {
      const { cpuMs } = await runNode([file], run);
      if (round > 0) times.push(cpuMs);
    }
  const emptyMs = median(measured[0]!.times);
  const rows = await Promise.all(
    measured.map(async ({ name, file, times }) => [
      name,
      show(median(times)),
      show(median(times) - emptyMs),
      show((await bundleBytes(file)) / 1_000),
    ]),
  );
  const [theirs, ours] = measured.slice(-2).map(({ times }) => median(times) - emptyMs);
  return `${markdownTable(["program", "CPU time, ms", "less an empty program's", "minified bundle, kB"], rows)}

CPU time from import to a started service / ${boss}, less an empty program's: ${(ours! / theirs!).toFixed(2)}`;
}

/** The size of one file with all that the program can ever load. */
async function bundleBytes(file: string): Promise<number> {
  const { outputFiles } = await build({
    ...withoutPaths,
    entryPoints: [file],
    bundle: true,
    minify: true,
    platform: "node",
    format: "esm",
    external: ["pg-native"],
    write: false,
    logLevel: "error",
  });
  return outputFiles[0]!.contents.length;
}
