import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import { installPackages } from "../support/install-packages.ts";
import type { TestPrismaClient } from "./prisma-client.ts";

const version = "6.19.3";
const packages = { prisma: version, "@prisma/client": version, "@prisma/adapter-pg": version };

/** Generates the client for `schema.prisma`, once for all test processes. It needs no native engine. Resolves with its folder. */
async function generate(): Promise<string> {
  const root = await installPackages("prisma-6", packages, ["--ignore-scripts"]);
  const schema = readFileSync(join(import.meta.dirname, "schema.prisma"), "utf8")
    .replace('"prisma-client"', '"prisma-client-js"\nengineType = "client"')
    .replace('"postgresql"', '$&\nurl = env("DATABASE_URL")');
  const directory = join(root, createHash("sha256").update(schema).digest("hex").slice(0, 16));
  if (existsSync(directory)) return directory;
  const draft = `${directory}.${process.pid}`;
  mkdirSync(draft, { recursive: true });
  writeFileSync(join(draft, "schema.prisma"), schema);
  await promisify(execFile)(
    process.execPath,
    [join(root, "node_modules/prisma/build/index.js"), "generate"],
    {
      cwd: draft,
      // Otherwise, Prisma looks for updates, and downloads an engine that only migrations use.
      env: { ...process.env, CHECKPOINT_DISABLE: "1", PRISMA_SCHEMA_ENGINE_BINARY: process.execPath },
    },
  );
  try {
    renameSync(join(draft, "generated"), directory);
  } catch (error) {
    // Another process may have been faster.
    if (!existsSync(directory)) throw error;
  }
  rmSync(draft, { recursive: true });
  return directory;
}

/** Makes a client of Prisma 6 for the tables in a schema. `pool` has the options of its pool of `pg`. */
export async function prisma6Client(schema: string, pool: object): Promise<TestPrismaClient> {
  const load = createRequire(join(await generate(), "package.json"));
  const { PrismaPg } = load("@prisma/adapter-pg") as {
    PrismaPg: new (pool: object, options: object) => object;
  };
  const { PrismaClient } = load("./index.js") as { PrismaClient: new (options: object) => TestPrismaClient };
  return new PrismaClient({ adapter: new PrismaPg(pool, { schema }) });
}
