import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import { contractCode, installPrisma8 } from "../orm/prisma-8-client.ts";
import { generatePrismaClient } from "../orm/prisma-client.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { installPackages } from "../support/install-packages.ts";
import { packageSources } from "../support/package-sources.ts";
import type { GuideProgram } from "./guide-programs.ts";

const root = resolve(import.meta.dirname, "../..");
const run = promisify(execFile);

/** Makes a user's project with a new build of the package, as npm packs it, and the packages that the guides import. Returns its folder. */
export async function packedProject(t: Scope): Promise<string> {
  const work = mkdtempSync(join(tmpdir(), "inbox-guides-"));
  onTestEnd(t, () => rmSync(work, { recursive: true, force: true }));
  symlinkSync(join(root, "node_modules"), join(work, "node_modules"));
  const project = join(work, "project");
  const installed = join(project, "node_modules/transactional-inbox");
  mkdirSync(installed, { recursive: true });
  writeFileSync(join(project, "package.json"), '{ "type": "module" }');
  await run("tar", ["-xzf", await pack(join(work, "package")), "-C", installed, "--strip-components=1"]);
  for (const [name, folder] of Object.entries(await largePackages())) {
    const link = join(project, "node_modules", name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(folder, "node_modules", name), link);
  }
  return project;
}

/** Builds outside the checkout, because other tests may be reading its `dist/`. Returns the path of the packed file. */
async function pack(folder: string): Promise<string> {
  await run(process.execPath, ["--import", "tsx", "scripts/build.ts", join(folder, "dist")], { cwd: root });
  const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as object;
  writeFileSync(join(folder, "package.json"), JSON.stringify({ ...manifest, scripts: {} }));
  return join(folder, (await run("npm", ["pack", "--silent"], { cwd: folder })).stdout.trim());
}

/** Returns the folder of each package that is not a development dependency. */
async function largePackages(): Promise<Record<string, string>> {
  const forTypes = { "@confluentinc/kafka-javascript": "1.10", vitest: "4.1.12" };
  const [prisma, registry, others] = await Promise.all([
    installPrisma8(),
    installPackages("schema-registry", { "@confluentinc/schemaregistry": "1.10.1" }),
    installPackages("guide-types", forTypes, ["--ignore-scripts"]),
  ]);
  return {
    "@prisma/orm-postgres": prisma,
    "@confluentinc/schemaregistry": registry,
    "@confluentinc/kafka-javascript": others,
    vitest: others,
  };
}

/** The reader's own files, by the path with which a guide imports them. Any other relative path leads to the page's consumer. */
async function readersFiles(): Promise<Record<string, string>> {
  const client = JSON.stringify(join(root, await generatePrismaClient()));
  return {
    "./generated/prisma/client.js": `export * from ${client};`,
    "./prisma/db.js": `${contractCode()} export { contract };`,
    "./db": `export declare const prisma: import(${client}).PrismaClient;`,
    "./credits":
      'import type Stripe from "stripe"; export declare function addCredits(invoice: Stripe.Invoice): Promise<void>;',
  };
}

/** Compiles programs in the project under `strict`. Returns the errors, each after the place of its block. */
export async function errorsIn(project: string, programs: readonly GuideProgram[]): Promise<string[]> {
  const own = await readersFiles();
  for (const [at, { code, consumer }] of programs.entries()) {
    let count = 0;
    const linked = code.replaceAll(/from "(\.[^"]*)"/g, (_, path: string) => {
      const name = `${at}-import-${count++}.ts`;
      writeFileSync(join(project, name), own[path] ?? consumer);
      return `from "./${name}"`;
    });
    writeFileSync(join(project, `${at}-block.ts`), linked);
  }
  const stubs = ["nodemailer", "@opentelemetry/sdk-node"];
  const compilerOptions = {
    strict: true,
    noEmit: true,
    skipLibCheck: true,
    target: "es2023",
    module: "nodenext",
    types: ["node"],
    allowImportingTsExtensions: true,
    experimentalDecorators: true,
    paths: Object.fromEntries(stubs.map((name) => [name, [packageSources[name]]])),
  };
  writeFileSync(join(project, "tsconfig.json"), JSON.stringify({ compilerOptions }));
  const tsc = [join(root, "node_modules/@typescript/native/bin/tsc"), "--pretty", "false"];
  const output = await run(process.execPath, tsc, { cwd: project }).then(
    () => "",
    (error: Error & { stdout?: string }) => error.stdout || error.message,
  );
  return output
    .split(/\n(?! )/)
    .filter((error) => error !== "")
    .map((error) => error.replace(/^(\d+)-\S+: error/, (_, at: string) => `${programs[Number(at)]!.place}:`));
}
