import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { Server } from "node:net";
import { join, resolve } from "node:path";
import test, { type TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import { format } from "node:util";
import { build, type Plugin } from "esbuild";
import pg from "pg";
import { forNode } from "../../scripts/bundle.ts";
import { ignore } from "../../src/errors.ts";
import type * as Library from "../../src/index.ts";
import { generatePrismaClient } from "../orm/prisma-client.ts";
import { confluentFor, confluentPackage, confluentRequire } from "../support/services/confluent.ts";
import { platformaticPath } from "../support/services/platformatic.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { packageSources } from "../support/package-sources.ts";
import { testPool, testUrl } from "../support/postgres.ts";
import { until } from "../support/wait.ts";
import { brokers, payment, tables } from "./example-world.ts";
import { releasedExamples, type Example } from "./released-examples.ts";

const root = resolve(import.meta.dirname, "../..");
const unique = `examples_${randomBytes(8).toString("hex")}`;
const folder = join(root, ".cache", unique);
const load = (name: string): Promise<unknown> => import(pathToFileURL(join(folder, `${name}.mjs`)).href);

test("the examples in the documents of all releases run", async (t) => {
  const platformatic = platformaticPath(t);
  if (platformatic === undefined || confluentFor(t) === undefined) return;
  const examples = releasedExamples().filter(({ isPart }) => !isPart);
  onTestEnd(t, () => rmSync(folder, { recursive: true, force: true }));
  await buildAll(examples, {
    "@platformatic/kafka": platformatic,
    [confluentPackage]: confluentRequire.resolve(confluentPackage),
  });
  const library = (await load("library")) as typeof Library;

  // The examples use the schema "inbox", so they get a database.
  const server = await testPool(t);
  await server.query(`create database ${unique}`);
  onTestEnd(t, async () => void (await server.query(`drop database ${unique} with (force)`)));
  const url = Object.assign(new URL(await testUrl()), { pathname: `/${unique}` }).href;
  const pool = await testPool(t, { url });
  await library.migrate(pool);
  await pool.query(tables);
  const secret = `whsec_${randomBytes(24).toString("base64")}`;
  const FILE = join(folder, "payments.ndjson");
  writeFileSync(FILE, `${payment}\n`);
  Object.assign(process.env, {
    DATABASE_URL: url,
    LEDGER_URL: url,
    STRIPE_SECRET: secret,
    WEBHOOK_SECRET: secret,
    FILE,
  });

  for (const example of examples) await t.test(example.name, (t) => run(t, example, { pool, library }));
});

async function buildAll(
  examples: readonly Example[],
  clients: Readonly<Record<string, string>>,
): Promise<void> {
  mkdirSync(folder, { recursive: true });
  const write = (name: string, code: string): string => {
    writeFileSync(join(folder, `${name}.ts`), code);
    return join(folder, `${name}.ts`);
  };
  // Other tests share the brokers, so fixed names of groups and queues are replaced.
  const apart = (code: string): string =>
    code
      .replace(/groupId: "[\w-]+"/, "groupId: process.env.GROUP")
      .replace('queue: "payments"', "queue: process.env.QUEUE");
  write("credit", examples.find(({ name }) => name === "4b8679f testing 0")!.text);
  const prisma = join(root, await generatePrismaClient());
  const elsewhere: Plugin = {
    name: "elsewhere",
    setup({ onResolve }) {
      onResolve({ filter: /^@(confluentinc|platformatic)\// }, ({ path }) => ({
        path: clients[path]!,
        external: true,
      }));
      onResolve({ filter: /generated\/prisma\/client/ }, () => ({ path: prisma }));
    },
  };
  await build({
    ...forNode,
    entryPoints: [
      write("library", 'export * from "transactional-inbox";'),
      ...examples.map(({ name, program }) => write(name, apart(program))),
    ],
    // test/testing runs the cases of a certification.
    alias: { ...packageSources, vitest: write("vitest", "export const test = () => undefined;") },
    tsconfigRaw: { compilerOptions: { experimentalDecorators: true } },
    plugins: [elsewhere],
    splitting: true,
    outdir: folder,
    outExtension: { ".js": ".mjs" },
    logLevel: "error",
  });
}

type Closable = Partial<Record<"stop" | "shutdown" | "end" | "destroy" | "close", () => Promise<void>>>;

/** The variables of an example. */
interface Declared extends Partial<Record<"relay" | "worker" | "sdk" | "sql" | "orm" | "knex", Closable>> {
  readonly [name: string]: unknown;
  readonly inbox?: Library.Inbox;
  readonly source?: Library.Source;
}

interface World {
  readonly pool: pg.Pool;
  readonly library: typeof Library;
}

async function run(
  t: TestContext,
  { name, text, program, prints, applies, after }: Example,
  world: World,
): Promise<void> {
  const { pool } = world;
  for (const [, fill] of brokers.filter(([named]) => named.test(program))) {
    const environment = await fill(t);
    if (environment === undefined) return;
    Object.assign(process.env, environment);
  }
  const ofInbox =
    "quarantine waiting message response effect effect_bundle replay replayed replay_memory decided_entry bookmark"
      .split(" ")
      .map((table) => `inbox.${table}`);
  await pool.query([...ofInbox, "orders", "account"].map((table) => `delete from ${table}`).join(";"));
  await pool.query("insert into account (id) values ('a')");
  const { printed, signalled } = contain(t, pool);

  const loading = load(name);
  const failing = loading.then(() => new Promise(ignore));
  failing.catch(ignore);
  if (text.includes("SIGTERM")) {
    // The test's request does not pass the example's server, so the shutdown would not wait for it.
    if (after !== undefined) await loading;
    await Promise.race([failing, until(() => signalled().length)]);
    if (/inbox\.(run|work)\(/.test(text)) await Promise.race([failing, paid(pool)]);
    for (const listener of signalled()) await (listener as () => unknown)();
  }
  const { declared, default: exported } = (await loading) as { declared: Declared; default: unknown };
  // Its shutdown may go on in a callback.
  if (/SIGTERM.*pool\.end/.test(text)) await until(() => (declared["pool"] as pg.Pool).ending);
  for (const part of [declared.relay, declared.worker]) await part?.stop?.();

  if (prints !== undefined) assert.match(printed.join("\n"), prints);
  if (applies !== undefined)
    assert.equal(
      (await pool.query("select from inbox.ledger where processed_at is not null")).rowCount,
      applies,
    );
  else if (!text.includes("SIGTERM")) await useDeclared({ ...declared, exported }, world);
  assert.deepEqual((await pool.query("select error from inbox.quarantine where status = 'open'")).rows, []);
  await declared.sdk?.shutdown?.();
  await declared.sql?.end?.();
  const orm = declared.orm ?? declared.knex;
  await (orm?.destroy ?? orm?.close)?.call(orm);
}

async function paid(pool: pg.Pool): Promise<void> {
  assert.equal(
    await until(
      async () =>
        (await pool.query<{ balance: number }>("select balance::int from account")).rows[0]?.balance,
    ),
    5,
  );
}

/** Uses the handlers and the Kafka sources that an example only defines. */
async function useDeclared(declared: Declared, { pool, library }: World): Promise<void> {
  const inbox: Library.Inbox =
    declared["inbox"] ?? library.createInbox({ store: library.postgres(pool), consumer: "accounting" });
  for (const id of ["credit", "creditAll", "creditOpenAccount", "handler", "exported"].filter(
    (name) => declared[name],
  )) {
    const [processed] = await inbox.processBatch(
      [{ producer: "shop", id, payload: payment }],
      declared[id] as Library.Handler,
    );
    assert.equal(processed?.outcome, "applied", id);
  }
  if (!declared["source"]?.name.startsWith("kafka")) return;
  const running = inbox.run(declared["source"], () => library.sql`update account set balance = balance + 5`);
  await Promise.race([running.finished, paid(pool)]).finally(() => running.stop());
}

/** Collects what an example prints, keeps its servers on loopback, and ends what it leaves open. */
function contain(
  t: TestContext,
  own: pg.Pool,
): { printed: string[]; signalled: () => NodeJS.SignalsListener[] } {
  const printed: string[] = [];
  t.mock.method(console, "log", (...parts: unknown[]) => printed.push(format(...parts)));
  const { listen } = Server.prototype;
  const listens = t.mock.method(Server.prototype, "listen", function (this: Server) {
    return listen.call(this, { port: 0, host: "127.0.0.1" });
  });
  const connects = t.mock.method(pg.Pool.prototype, "connect");
  const before = process.listeners("SIGTERM");
  const signalled = (): NodeJS.SignalsListener[] =>
    process.listeners("SIGTERM").filter((one) => !before.includes(one));
  onTestEnd(t, async () => {
    for (const listener of signalled()) process.off("SIGTERM", listener);
    for (const call of listens.mock.calls) (call.this as Server).close();
    for (const pool of new Set(connects.mock.calls.map((call) => call.this as pg.Pool)))
      if (pool !== own && !pool.ending) await pool.on("error", ignore).end();
  });
  return { printed, signalled };
}
