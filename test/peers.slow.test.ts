// Projects whose optional peers are old or missing.
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import test from "node:test";
import { promisify } from "node:util";
import { build } from "esbuild";
import { bundle, forNode } from "../scripts/bundle.ts";
import { kafkajs } from "../src/brokers/kafka/kafkajs.ts";
import { driverFor } from "../src/store/drivers/detect.ts";
import { finished, saidBy } from "./cli/run-inbox.ts";
import { onTestEnd } from "./support/cleanup.ts";
import { installPackages } from "./support/install-packages.ts";
import { testDatabase, testUrl } from "./support/postgres.ts";

const root = resolve(import.meta.dirname, "..");
const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as Record<
  "dependencies" | "peerDependencies",
  Record<string, string>
>;
const old = await installPackages(
  "old-peers",
  {
    "@nestjs/common": "10.4.20",
    "@nestjs/core": "10.4.20",
    "@nestjs/platform-express": "10.4.20",
    kafkajs: "1.16.0",
    "postgres-3.3": "npm:postgres@3.3.5",
  },
  ["--ignore-scripts"],
);
const loadOld = createRequire(join(old, "package.json"));

test("only a postgres.js that can stay down after a reset blocks an install", () => {
  const { postgres, ...others } = manifest.peerDependencies;
  assert.equal(postgres, ">=3.4.13");
  // For npm, only this range includes all prereleases.
  assert.deepEqual(new Set(Object.values(others)), new Set(["*"]));
});

test("postgres.js 3.3 is refused", () => {
  assert.throws(
    () => driverFor((loadOld("postgres-3.3") as () => unknown)()),
    /older than 3\.4\. Run: npm install/,
  );
});

test("a source refuses kafkajs 1 before it connects", async () => {
  const { Kafka } = loadOld("kafkajs") as { Kafka: never };
  const opening = kafkajs(Kafka, { brokers: [] }).open({ topics: [] } as never, {} as never);
  await assert.rejects(opening, /npm install kafkajs@2/);
});

test("the tests of a declared consumer pass with NestJS 10", async (t) => {
  const program = join(old, `declared-${process.pid}.mjs`);
  copyFileSync(await bundle(join(root, "test/nestjs/declared.test.ts")), program);
  onTestEnd(t, () => rmSync(program));
  const env = { DATABASE_URL: await testUrl() };
  const { stdout } = await promisify(execFile)(process.execPath, ["--test-reporter=tap", program], { env });
  assert.match(stdout, /# pass [1-9]\d*\n# fail 0/);
});

test("commands work in a project that has postgres.js and no pg", async (t) => {
  const { url, schema, pool } = await testDatabase(t);
  await pool.query("create table orders (id text)");
  const cwd = mkdtempSync(join(tmpdir(), "inbox-peers-"));
  onTestEnd(t, () => rmSync(cwd, { recursive: true }));
  for (const name of [...Object.keys(manifest.dependencies), "postgres"]) {
    const link = join(cwd, "node_modules", name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(root, "node_modules", name), link);
  }
  const outdir = join(cwd, "node_modules/transactional-inbox");
  const entryPoints = { main: join(root, "src/cli/main.ts"), index: join(root, "src/index.ts") };
  await build({ ...forNode, entryPoints, outdir, splitting: true });
  const files = {
    "node_modules/transactional-inbox/package.json": '{ "type": "module", "exports": "./index.js" }',
    "events.ndjson": '{ "specversion": "1.0", "id": "a", "source": "shop", "type": "ordered", "data": {} }\n',
    "consumer.mjs": `
      import postgres from "postgres";
      import { defineConsumer, joined } from "transactional-inbox";
      const sql = joined(postgres(process.env.DATABASE_URL));
      const handler = async ({ id }) => void (await sql.unsafe("insert into ${schema}.orders values ($1)", [id]));
      const routes = { orders: { format: "cloudevents", handler } };
      export default defineConsumer({ name: "shop", schema: "${schema}", pool: sql, orm: () => sql, routes });`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const start = (line: string) =>
    spawn(process.execPath, [join(outdir, "main.js"), ...line.split(" "), "--schema", schema], {
      cwd,
      env: { DATABASE_URL: url },
    });

  const common = ["migrate", "status", "doctor", "quarantine list"];
  for (const line of [
    ...common.flatMap((command) => [command, `${command} --module consumer.mjs`]),
    "run consumer.mjs --source events.ndjson",
  ]) {
    const { code, stdout, stderr } = await finished(start(`${line} --json`));
    // The doctor may find fault with the settings of a test server.
    assert.ok(code === 0 || (code === 3 && line.startsWith("doctor")), `${line}: ${stderr}`);
    assert.doesNotThrow(() => JSON.parse(stdout || "[]"), `${line}: ${stdout}`);
  }
  assert.equal((await pool.query("select from orders")).rowCount, 1);

  for (const line of ["console --port 0", "console consumer.mjs --port 0"]) {
    const child = start(line);
    onTestEnd(t, () => void child.kill("SIGKILL"));
    const ended = finished(child);
    await saidBy(child, /(Open this link)/);
    child.kill("SIGINT");
    assert.equal((await ended).code, 0);
  }
});
