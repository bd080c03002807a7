// Runs a service and a command from the packed file in each project of toolchain-projects.ts.
// Needs a build in dist/. The projects share one installation.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import { build } from "esbuild";
import pg from "pg";
import manifest from "../package.json" with { type: "json" };
import { startTestServer } from "../test/support/server.ts";
import { projects, type Project } from "./toolchain-projects.ts";

const root = resolve(import.meta.dirname, "..");
const work = mkdtempSync(join(tmpdir(), "inbox-toolchains-"));
const inbox = join(work, "node_modules/transactional-inbox/dist/cli/main.js");
const tools = [
  "@nestjs/common",
  "@nestjs/core",
  "@nestjs/typeorm",
  "@types/node",
  "@types/pg",
  "@typescript/native",
  "amqplib",
  "pg",
  "postgres",
  "tsx",
  "typeorm",
  "typescript",
  "zod",
] as const;

const server = await startTestServer();
// Not a pool, whose `end` does not wait for its connections: the server would stop under them.
const client = new pg.Client({ connectionString: server.url });
try {
  await client.connect();
  await install();
  await client.query("create table booking (id text, cents int)");
  for (const [name, project] of Object.entries(projects)) await write(name, project);
  cpSync(join(work, "node_modules/transactional-inbox/examples/nestjs"), join(work, "example"), {
    recursive: true,
  });
  const node = process.execPath;
  await run(join(work, "example"), [node, inbox, "migrate", "--module", "consumer.ts"]);
  for (const [name, { start, modules }] of Object.entries(projects)) {
    await book(name, [node, ...start]);
    for (const module of modules) await book(name, [node, inbox, "run", module, "--source"]);
    console.log(`${name}: fine`);
  }
} finally {
  await client.end();
  await server.stop();
  rmSync(work, { recursive: true, force: true });
}

async function install(): Promise<void> {
  await run(root, ["npm", "pack", "--ignore-scripts", "--pack-destination", work]);
  const file = join(work, readdirSync(work)[0]!);
  writeFileSync(join(work, "package.json"), '{ "private": true }');
  const others = tools.map((name) => `${name}@${manifest.devDependencies[name]}`);
  await run(work, ["npm", "install", "--prefer-offline", "--no-audit", "--no-fund", file, ...others]);
}

async function write(name: string, { files, isBuilt, isMinified }: Project): Promise<void> {
  for (const [file, text] of Object.entries(files)) {
    const path = join(work, name, file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, typeof text === "string" ? text : JSON.stringify(text));
  }
  if (isBuilt) await run(join(work, name), [process.execPath, "../node_modules/@typescript/native/bin/tsc"]);
  if (isMinified === true)
    await build({
      absWorkingDir: join(work, name),
      entryPoints: ["src/main.ts"],
      outdir: "dist",
      bundle: true,
      minify: true,
      platform: "node",
      format: "esm",
    });
}

/** Gives a program a file with a new message and its copy. The message must be booked once, and the module must run once. */
async function book(name: string, program: readonly string[]): Promise<void> {
  const id = `${name}: ${program.join(" ")}`.replaceAll(work, "");
  const line = `${JSON.stringify({ specversion: "1.0", id, source: "bank", type: "paid", data: {} })}\n`;
  const file = join(mkdtempSync(join(work, "messages-")), "payments.ndjson");
  writeFileSync(file, line + line);
  const { stderr } = await run(join(work, name), [...program, file]);
  const { rows } = await client.query("select cents from booking where id = $1", [id]);
  assert.deepEqual(rows, [{ cents: 5 }], `${id}\n${stderr}`);
  assert.equal(stderr.match(/the module runs/g)?.length, 1, `${id}\n${stderr}`);
}

function run(
  cwd: string,
  [command = "", ...args]: readonly string[],
): Promise<{ stdout: string; stderr: string }> {
  const env = { ...process.env, DATABASE_URL: server.url };
  return promisify(execFile)(command, args, { cwd, env, timeout: 10 * 60_000 });
}
