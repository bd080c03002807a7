import { execFileSync } from "node:child_process";
import { cpSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { build } from "esbuild";
import { forNode } from "../../scripts/bundle.ts";
import { installPgBoss } from "../pg-boss-package.ts";
import { orderOf } from "./order.ts";

/** The release of pg-boss with which a start is compared. */
export const pgBossVersion = "10.4.2";

/** Without it, the paths of our own tsconfig.json would lead to src/, and not to the package. */
export const withoutPaths = { tsconfigRaw: {} };

/**
 * Makes the project of a user, and returns its directory. It has the built package, the files of `programs/` as JavaScript, and
 * sample files. It shares pg-boss's copy of `pg`.
 */
export async function createProject(): Promise<string> {
  const root = resolve(import.meta.dirname, "../..");
  const project = join(installPgBoss(pgBossVersion), "interfaces");
  const installed = join(project, "node_modules", "transactional-inbox");
  rmSync(project, { recursive: true, force: true });
  cpSync(join(root, "package.json"), join(installed, "package.json"));
  execFileSync(process.execPath, [join(root, "scripts", "build.ts"), join(installed, "dist")], {
    stdio: "inherit",
  });
  const programs = join(import.meta.dirname, "programs");
  await build({
    ...forNode,
    ...withoutPaths,
    entryPoints: readdirSync(programs).map((file) => join(programs, file)),
    outdir: project,
    outExtension: { ".js": ".mjs" },
  });
  const lines = (count: number, line: (n: number) => string): string =>
    Array.from({ length: count }, (_, n) => `${line(n + 1)}\n`).join("");
  const files = {
    "tsconfig.json": "{}",
    "order.json": JSON.stringify({ ...orderOf("failed-9"), tenant: "tenant-9", cart: "cart-9" }),
    "three-orders.ndjson": lines(3, (n) => JSON.stringify(orderOf(`sample-${n}`))),
    "orders.ndjson": lines(100, (n) => JSON.stringify(orderOf(`imported-${n}`))),
    "sent.txt": "applied-7\n",
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);
  return project;
}
