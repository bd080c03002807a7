import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import test from "node:test";
import { promisify } from "node:util";
import { build, transform } from "esbuild";
import manifest from "../package.json" with { type: "json" };
import { commonJsFiles } from "../scripts/build/common-js.ts";
import { loadedWith } from "../scripts/build/deferred.ts";
import { buildModules } from "../scripts/build/modules.ts";
import { sampleBytes } from "./message/samples.ts";
import { onTestEnd, type Scope } from "./support/cleanup.ts";
import { inboxDatabase, testDatabase, type TestDatabase } from "./support/postgres.ts";

const root = resolve(import.meta.dirname, "..");
const modules = await buildModules(root);
const codeOf = (path: string): string => modules.find((module) => module.path === path)!.code;
const installed = "node_modules/transactional-inbox";

test("a consumer loads few built files, and a bundler can leave out the formats that it does not use", () => {
  const files = loadedWith("index.js", modules);
  for (const file of files)
    assert.ok(!/^__export\(/m.test(codeOf(file)), `${file} fills a namespace by a call`);
  assert.ok(files.size > 2 && files.size <= 20, [...files].join(", "));
});

test("V8 can keep the source of a service with one byte for each character", () => {
  for (const file of loadedWith("senders.js", modules))
    assert.equal(/.*[\u0080-\uffff].*/.exec(codeOf(file))?.[0], undefined, file);
});

// A service that called one of these by itself could fail after a deployment has replaced its files.
test("the main entry point defers only the calls of operators, and what answers AS4", () => {
  const deferred = [...loadedWith("index.js", modules)].flatMap((file) =>
    [...codeOf(file).matchAll(/return __load\(\)\.(\w+)/g)].map(([, name]) => name),
  );
  const ofUsers =
    "createAdmin documents migrate ndjson printMigrations reconcile sentFile sentInbox sentQuery";
  // The entry point that has the format loads these.
  const ofAs4 = "copyUserMessage decodeXml escapeAttribute escapeText openAs4";
  assert.deepEqual(deferred.sort(), `${ofUsers} ${ofAs4}`.split(" ").sort());
});

test("the entry points of brokers, senders and metrics load nothing that is deferred", () => {
  const names = "kafka rabbitmq nats sqs pubsub relay http senders nestjs prometheus opentelemetry";
  for (const name of names.split(" "))
    assert.deepEqual(
      [...loadedWith(`${name}.js`, modules)].filter((file) => file.endsWith(".loaded.js")),
      [],
      name,
    );
});

/** Keeps the URL and the size of each file that the process loads from here on. */
const noteLoads = `
  import { statSync } from "node:fs";
  import { registerHooks } from "node:module";
  globalThis.loads = new Map();
  registerHooks({
    load(url, context, next) {
      if (url.startsWith("file:")) loads.set(url, statSync(new URL(url)).size);
      return next(url, context);
    },
  });
  process.on("exit", () => console.error(JSON.stringify([[...loads], process.moduleLoadList])));`;

async function loadsOf(project: string, args: readonly string[], database?: TestDatabase) {
  writeFileSync(join(project, "note-loads.mjs"), noteLoads);
  const { stderr } = await node(project, ["--import", "./note-loads.mjs", ...args], database);
  const [files, builtins] = JSON.parse(stderr.trim().split("\n").at(-1)!) as [[string, number][], string[]];
  const own = files.filter(([url]) => url.includes(installed));
  return {
    names: [...files.map(([url]) => url.replace(/.*\/node_modules\//, "")), ...builtins],
    bytes: own.reduce((sum, [, size]) => sum + size, 0),
  };
}

test("a started service with a webhook and a destination has loaded no SQL files, no XML parser and no fetch", async (t) => {
  const project = projectWith(t, {
    "main.mjs": `
      import pg from "pg";
      import { defineConsumer } from "transactional-inbox";
      import { httpDestination } from "transactional-inbox/relay";
      import { stripe } from "transactional-inbox/senders";
      const billing = defineConsumer({
        name: "billing",
        schema: process.env.SCHEMA,
        pool: (url) => new pg.Pool({ connectionString: url }),
        routes: { stripe: { webhook: stripe({ secret: "whsec_0123456789abcdefghijklmn" }), handler() {} } },
        destinations: { email: () => httpDestination({ url: "http://127.0.0.1:1" }) },
      });
      await (await billing.start({ port: 0, host: "127.0.0.1" })).stop();`,
  });
  const { names, bytes } = await loadsOf(project, ["main.mjs"], await inboxDatabase(t));
  assert.ok(names.includes("NativeModule http"));
  assert.deepEqual(
    names.filter((name) => /\.[0-9a-f]{8}\.cjs$|^saxes|undici/.test(name)),
    [],
  );
  assert.ok(bytes > 1_000_000 && bytes < 2_150_000, `${bytes} bytes`);
});

test("the help loads no console, no test kit, no relay's destinations and no fetch", async (t) => {
  const { names } = await loadsOf(projectWith(t, {}), [`${installed}/dist/cli/main.js`, "--help"]);
  assert.ok(names.includes("transactional-inbox/dist/cli/main.js"));
  assert.deepEqual(
    names.filter((name) =>
      /dist.*(?:console|certif|kafkajs|pubsub|rabbitmq|sqs|nats|relay\.js)|undici/.test(name),
    ),
    [],
  );
});

test("a service whose files are gone still answers AS4, and handles its first failures", async (t) => {
  const project = projectWith(t, {
    "message.xml": sampleBytes("15-as4-usermessage.xml").toString().replace("cid:", "urn:"),
    "main.mjs": `
      import { readFileSync, rmSync } from "node:fs";
      import pg from "pg";
      import { defineConsumer, PermanentError, refused } from "transactional-inbox";
      import { as4 } from "transactional-inbox/edi";
      const failure = Promise.withResolvers();
      const shop = defineConsumer({
        name: "shop",
        schema: process.env.SCHEMA,
        pool: (url) => new pg.Pool({ connectionString: url }),
        routes: {
          orders: { format: as4(), webhook: { verify: () => true }, handler() {} },
          calls: {
            handler({ id }, { outbox }) {
              if (id === "bad") throw new PermanentError("no account");
              if (id === "broken") throw new Error("not now");
              outbox.send({ destination: "email", json: {} });
            },
          },
          failures: { handler: () => failure.resolve("refused") },
        },
        destinations: { email: { deliver: () => refused("no mailbox"), failureRoute: "failures" } },
      });
      const service = await shop.start({ port: false });
      rmSync("${installed}", { recursive: true });
      const headers = { "content-type": "application/soap+xml" };
      const request = new Request("http://localhost", { method: "POST", headers, body: readFileSync("message.xml") });
      const seen = [(await (await shop.route("orders").fetch(request)).text()).includes("Receipt")];
      for (const id of ["bad", "broken", "good"]) {
        const call = shop.route("calls").process({ producer: "web", id, json: {} });
        seen.push((await call.catch((error) => error.results[0])).outcome);
      }
      console.log(...seen, await failure.promise);
      await service.stop();`,
  });
  const { stdout } = await node(project, ["main.mjs"], await inboxDatabase(t));
  assert.equal(stdout, "true rejected failed applied refused\n");
});

/** Calls each deferred layer. Its errors and messages must be of the classes of the rest. */
const deferredCalls = `
  import pg from "pg";
  import { createAdmin, defineConsumer, InboxError, migrate, ndjson, reconcile, sentFile } from "transactional-inbox";
  import { as4 } from "transactional-inbox/edi";
  async function main() {
    const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
    const schema = process.env.SCHEMA;
    await migrate(pool, { schema });
    const shop = defineConsumer({ name: "shop", schema, pool, routes: { orders: { format: "cloudevents", handler() {} } } });
    const run = await shop.route("orders").run((route) => ndjson({ ...route, from: "orders.ndjson" }));
    await run.finished;
    const store = await shop.store();
    const { state } = (await createAdmin({ store }).explain({ consumer: "shop", id: "o1" }))[0];
    const sent = sentFile("sent.csv", { producer: "web" });
    const report = await reconcile({ store, consumer: "shop", sent });
    const isOwn = await (async () => createAdmin({ store, typo: 1 }))().catch((error) => error instanceof InboxError);
    const [read] = as4().read({ body: "<a>", headers: [] });
    console.log(state, report.sent, isOwn, JSON.stringify(read).includes("cannot be read"));
    await shop.close();
    await pool.end();
  }
  main();`;

const toolchains: Readonly<Record<string, (project: string) => Promise<string[]>>> = {
  "an ES module": async () => ["main.mjs"],
  "CommonJS under tsx": async () => ["--import", "tsx", "main.ts"],
  async "CommonJS without require(esm), as in Jest"(project) {
    writeFileSync(join(project, "main.cjs"), (await transform(deferredCalls, { format: "cjs" })).code);
    return ["--no-require-module", "main.cjs"];
  },
  async "a minified bundle"(project) {
    writeFileSync(join(project, "bundle.mjs"), await bundled(project, deferredCalls, true));
    rmSync(join(project, installed), { recursive: true });
    return ["bundle.mjs"];
  },
};

for (const [name, prepare] of Object.entries(toolchains)) {
  test(`deferred code works in ${name}`, async (t) => {
    const project = projectWith(t, {
      "main.mjs": deferredCalls,
      "main.ts": deferredCalls,
      "orders.ndjson": `${JSON.stringify({ specversion: "1.0", id: "o1", source: "web", type: "paid" })}\n`,
      "sent.csv": "id,producer\no1,web\n",
    });
    const { stdout } = await node(project, await prepare(project), await testDatabase(t));
    assert.equal(stdout, "applied 1 true true\n");
  });
}

test("a bundle has only the deferred code that its program calls", async (t) => {
  const project = projectWith(t, {});
  const marks = ["create or replace function inbox.", "createAdmin: "];
  const marksIn = async (names: string): Promise<boolean[]> => {
    const code = await bundled(project, `export { ${names} } from "transactional-inbox";`, false);
    return marks.map((mark) => code.includes(mark));
  };
  assert.deepEqual(await marksIn("defineConsumer"), [false, false]);
  assert.deepEqual(await marksIn("defineConsumer, migrate"), [true, false]);
  assert.deepEqual(await marksIn("defineConsumer, createAdmin"), [false, true]);
});

/** Makes a user's project with the built package and these files. Returns its folder. */
function projectWith(t: Scope, files: Readonly<Record<string, string>>): string {
  const work = realpathSync(mkdtempSync(join(tmpdir(), "inbox-built-")));
  onTestEnd(t, () => rmSync(work, { recursive: true, force: true }));
  symlinkSync(join(root, "node_modules"), join(work, "node_modules"));
  const dist = [...modules.map(({ path, code }) => [path, code] as const), ...commonJsFiles(modules)];
  for (const [path, text] of [
    ["package.json", "{}"],
    [`${installed}/package.json`, JSON.stringify(manifest)],
    ...dist.map(([path, code]) => [`${installed}/dist/${path}`, code] as const),
    ...Object.entries(files),
  ] as const) {
    const file = join(work, "project", path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
  return join(work, "project");
}

async function bundled(project: string, contents: string, minify: boolean): Promise<string> {
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: project },
    bundle: true,
    minify,
    platform: "node",
    format: "esm",
    // It requires Node's own modules, which a bundle that is an ES module cannot do.
    external: ["pg"],
    write: false,
  });
  return outputFiles[0]!.text;
}

function node(
  cwd: string,
  args: readonly string[],
  database?: TestDatabase,
): Promise<{ stdout: string; stderr: string }> {
  const env = { ...process.env, DATABASE_URL: database?.url, SCHEMA: database?.schema };
  return promisify(execFile)(process.execPath, args, { cwd, env, timeout: 180_000, killSignal: "SIGKILL" });
}
