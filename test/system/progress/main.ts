// The test of progress: `npm run progress -- --seed 1 --seeds 100`. ../README.md explains it.
import { fork } from "node:child_process";
import { existsSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { bundle } from "../../../scripts/bundle.ts";
import { buildReleased } from "../../releases/build-release.ts";
import { lastRelease, rollingReleases } from "../../releases/releases.ts";
import { debianHome, startTestServer } from "../../support/server.ts";
import type { Played } from "./play.ts";
import type { PlayerSetup } from "./player.ts";
import { Report } from "./report.ts";
import { productFiles } from "./world/product.ts";

const text = { type: "string" } as const;
const { values } = parseArgs({
  options: {
    seed: text,
    seeds: text,
    only: text,
    replicas: text,
    parallel: text,
    release: text,
    beside: text,
    verbose: { type: "boolean" },
  },
});

function whole(name: string, given: string): number {
  if (!/^[1-9]\d*$/.test(given))
    throw new Error(`--${name} must be a whole number above 0, and is "${given}".`);
  return Number(given);
}

function released(given: string): Promise<string> {
  const release = rollingReleases.find(({ commit }) => commit === (given === "last" ? lastRelease : given));
  if (release === undefined) throw new Error(`"${given}" is not a commit in test/releases/releases.ts.`);
  return buildReleased(release.commit, productFiles);
}

const first = whole("seed", values.seed ?? "1");
const seeds =
  values.only?.split(",").map((one) => whole("only", one)) ??
  Array.from({ length: whole("seeds", values.seeds ?? "56") }, (_, n) => first + n);
const replicas = whole("replicas", values.replicas ?? (values.beside === undefined ? "1" : "3"));
if (values.beside !== undefined && replicas < 2) throw new Error("--beside needs at least two replicas.");
const parallel = Math.min(seeds.length, whole("parallel", values.parallel ?? String(availableParallelism())));

const code = productFiles.map((file) => `export * from "./${file}";`).join("\n");
const [player, product, beside] = await Promise.all([
  bundle(join(import.meta.dirname, "player.ts")),
  values.release === undefined
    ? bundle({ name: "progress-product", directory: resolve(import.meta.dirname, "../../.."), code })
    : released(values.release),
  values.beside === undefined ? undefined : released(values.beside),
]);
// Debian's build needs less processor time than the one from npm.
const major =
  process.env["TEST_POSTGRES"] ?? (existsSync(`${debianHome("15")}/bin/postgres`) ? "15" : undefined);
const settings = {
  autovacuum: "off",
  jit: "off",
  deadlock_timeout: "20ms",
  max_connections: String(20 + 80 * parallel),
};
const server = await startTestServer(settings, "trust", major);
const setup: PlayerSetup = { serverUrl: server.url, replicas, product, beside };
const options = Object.entries({ replicas, release: values.release, beside: values.beside })
  .flatMap(([name, value]) => (value === undefined ? [] : [`--${name} ${value}`]))
  .join(" ");
const report = new Report(options, values.verbose === true);

/** A seed whose virtual time stands still for good, as in a loop without a timer, must not hang the run. */
const longestSeedMs = 180_000;

/** Resolves when the player has ended. */
function runPlayer(): Promise<void> {
  const child = fork(player, [JSON.stringify(setup)], { execArgv: [] });
  const watchdog = setTimeout(() => child.kill("SIGKILL"), longestSeedMs);
  let seed: number | undefined;
  let isReady = false;
  child.on("message", ({ played }: { played?: Played }) => {
    isReady = true;
    watchdog.refresh();
    if (played !== undefined) report.add(played);
    seed = seeds.shift();
    if (seed === undefined) child.disconnect();
    else child.send(seed);
  });
  return new Promise((done, fail) =>
    child.on("exit", (exitCode, signal) => {
      clearTimeout(watchdog);
      if (!isReady) return fail(new Error("A player could not start."));
      if (seed !== undefined) report.breaks(seed, `its player ended with ${signal ?? exitCode}`);
      done();
    }),
  );
}

try {
  await Promise.all(
    Array.from({ length: parallel }, async () => {
      while (seeds.length > 0) await runPlayer();
    }),
  );
} finally {
  await server.stop();
}
process.exitCode = report.finish() ? 0 : 1;
