import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { Server, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { bundle } from "../../scripts/bundle.ts";
import { inboxConsole } from "../../src/console.ts";
import { createAdmin, postgres, type Consumer } from "../../src/index.ts";
import { shop } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { packageSources } from "../support/package-sources.ts";
import { until } from "../support/wait.ts";
import { runHere } from "./in-process.ts";
import { runInbox } from "./run-inbox.ts";
import { TestRoute } from "../support/route.ts";
import { moduleHead } from "./consumer-module.ts";

/** A module with two routes that share no format. Its webhook has no secret, and its broker cannot be read. */
const moduleWith = (options: string, served: boolean): string => `
import pg from "${import.meta.resolve("pg")}";
import { z } from "${import.meta.resolve("zod")}";
const { defineConsumer, formats, sent: wasSent, sql } = globalThis.inboxLibrary;
export const pools = [];
export const sent = [];
export const prepare = (db) => db.query("create table if not exists public.booking (n serial, entry text)");
const books = (name) => ({ tenant, id }, { outbox }) => {
  outbox.send({ destination: "email", json: { id } });
  return sql\`insert into public.booking (entry) values (\${[name, tenant, id].join(" ")})\`;
};
export default defineConsumer({
  name: "shop",
  pool: (url) => pools[pools.push(new pg.Pool({ connectionString: url })) - 1],
  ${options}
  routes: {
    payments: {
      ${served ? "" : 'webhook: { keepFailed: true, verify: { scheme: "standard-webhooks", secret: undefined } },'}
      format: formats.json({ producer: "bank", idPath: "/id", tenantFrom: { path: "/tenant" } }),
      validate: z.object({ cents: z.int() }),
      handler: books("payment"),
    },
    refunds: {
      ${served ? "" : 'source: () => { throw new Error("There is no broker."); },'}
      format: formats.json({ producer: "shop", idPath: "/no" }),
      tenant: "7",
      validate: z.object({ back: z.int() }),
      handler: books("refund"),
    },
  },
  destinations: { email: (effect) => (sent.push(effect.json().id), wasSent()) },
});`;

async function project(t: TestContext, options: string, { tenants = [] as string[], served = false } = {}) {
  const at = await shop(t, tenants);
  const directory = mkdtempSync(join(tmpdir(), "inbox-declared-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true, force: true }));
  const file = (name: string, ...lines: readonly (string | object)[]): string => {
    const text = lines.map((line) => `${typeof line === "string" ? line : JSON.stringify(line)}\n`);
    writeFileSync(join(directory, name), text.join(""));
    return join(directory, name);
  };
  const module = file("consumer.mjs", moduleWith(options, served));
  const loaded = (await import(module)) as {
    readonly default: Consumer;
    readonly pools: readonly { readonly ended: boolean }[];
    readonly sent: readonly string[];
  };
  async function inbox(exitCode: number, ...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await runHere(args, { env: { DATABASE_URL: at.url } });
    assert.equal(code, exitCode, `${args.join(" ")}\n${stdout}${stderr}`);
    assert.ok(
      loaded.pools.every(({ ended }) => ended),
      "the command has ended the module's pool",
    );
    return stdout + stderr;
  }
  return { ...at, file, module, loaded, inbox };
}

test("commands take schema, keys, name, format and tenant from the module", async (t) => {
  const key = '{ id: "k", key: Buffer.alloc(32, 1) }';
  const keys = `payloadKeys: { current: () => (${key}), byId: () => (${key}).key },`;
  const { inbox, file, module, loaded, bookings, pool } = await project(t, `schema: "own", ${keys}`);
  const refunds = file("refunds.ndjson", { no: "r-1", back: 3 }, { no: "r-2", back: "three" });
  const reading = ["run", module, "--route", "refunds", "--source", refunds];
  assert.match(await inbox(3, ...reading), /Migrated schema "own"/);
  assert.deepEqual(await bookings(), ["refund 7 r-1"]);
  assert.match(await inbox(0, ...reading), /read by an earlier run/);
  const identified = await inbox(0, "identify", refunds, "--module", module, "--route", "refunds");
  assert.match(identified, /tenant +"7"\n +producer +"shop"\n +id +"r-1"/);
  await inbox(0, "relay", "--config", module, "--once");
  assert.deepEqual(loaded.sent, ["r-1"]);

  assert.match(await inbox(0, "quarantine", "show", "1", "--module", module), /three/);
  const [wrong, right] = [file("wrong.json", { cents: 3 }), file("right.json", { back: 3 })];
  await inbox(3, "quarantine", "try", "1", module, "--payload", wrong);
  const tried = await inbox(0, "quarantine", "try", "1", "--module", module, "--payload", right, "--values");
  assert.match(tried, /refund 7 r-2/);
  const repair = ["quarantine", "repair", "1", "--module", module, "--dry-run", "--payload"];
  assert.match(await inbox(1, ...repair, wrong), /back/);
  await inbox(0, ...repair, right);
  await pool.query("update own.waiting set source = 'kafka:old'");
  assert.match(await inbox(2, ...repair, right), /"kafka:old", and no route has/);
  assert.match(await inbox(2, "quarantine", "try", "1", module), /"kafka:old", and no route has/);

  const ofRefunds = ["--module", module, "--route", "refunds", "--producer", "shop"];
  await inbox(0, "reconcile", ...ofRefunds, "--file", file("sent.txt", "r-1"));
  await inbox(0, "erase", "r-1", ...ofRefunds, "--dry-run");
  assert.match(
    await inbox(0, "pause", "--module", module, "--why", "a test", "--by", "ann"),
    /shop is paused/,
  );
  assert.deepEqual(await bookings(), ["refund 7 r-1"]);
});

test("a replay reads a file with the format of the module's route", async (t) => {
  const { inbox, file, module, bookings } = await project(t, "");
  const payments = file("payments.ndjson", ...["7", "8"].map((tenant) => ({ id: "p", tenant, cents: 1 })));
  const reading = ["--route", "payments", "--source", payments];
  await inbox(0, "run", module, ...reading);
  const rebuild = [
    "--rebuild-as",
    "view",
    "--effects",
    "drop",
    "--at-most",
    "2",
    "--by",
    "ann",
    "--why",
    "a test",
  ];
  for (const policy of [rebuild, ["--compensate", "fix", ...rebuild.slice(2)]])
    assert.match(
      await inbox(2, "replay", "run", module, ...reading, ...policy),
      /a second time.*--allow-same-handler/,
    );
  assert.equal((await bookings()).length, 2);
  await inbox(
    0,
    "run",
    module,
    "--route",
    "refunds",
    "--source",
    file("refunds.ndjson", { no: "r", back: 1 }),
  );
  assert.match(
    await inbox(0, "replay", "run", module, ...reading, ...rebuild, "--allow-same-handler"),
    /Not in the source: 1 message .* all its routes/,
  );
  assert.deepEqual((await bookings()).toSorted(), [
    "payment 7 p",
    "payment 7 p",
    "payment 8 p",
    "payment 8 p",
    "refund 7 r",
  ]);
});

test("a replay of one route exits with 3 while a message of another route is not applied", async (t) => {
  const { inbox, file, module } = await project(t, "");
  const rebuild = [
    "--rebuild-as",
    "view",
    "--effects",
    "drop",
    "--at-most",
    "1",
    "--by",
    "ann",
    "--why",
    "a test",
  ];
  const replay = (code: number, route: string, line: object): Promise<string> =>
    inbox(
      code,
      "replay",
      "run",
      module,
      "--route",
      route,
      "--source",
      file(`${route}.ndjson`, line),
      ...rebuild,
      "--allow-same-handler",
    );
  await replay(3, "refunds", { no: "r", back: "three" });
  assert.match(
    await replay(3, "payments", { id: "p", tenant: "7", cents: 1 }),
    /1 applied[^]*quarantine list/,
  );
  await inbox(0, "quarantine", "retry", "1", "--by", "ann", "--why", "a test");
  assert.match(
    await replay(3, "payments", { id: "q", tenant: "7", cents: 1 }),
    /from "refunds" for "view".* has that name, start the consumer, or run that route's replay/,
  );
});

test("a replay drops or refuses the effects of a bundle, which has its own copy of the package", async (t) => {
  const { url, pool, store, admin } = await shop(t);
  const code = `import pg from "pg";
    import { defineConsumer, formats, sent, sql } from "transactional-inbox";
    export default defineConsumer({
      name: process.env.NAME,
      pool: (url) => new pg.Pool({ connectionString: url }),
      destinations: { bank: () => sent() },
      routes: {
        payments: {
          format: formats.json({ producer: "shop", idPath: "/id" }),
          handler({ id }, { outbox }) {
            outbox.send({ destination: "bank", json: { id } });
            return sql\`insert into public.booking (entry) values (\${process.env.NAME})\`;
          },
        },
      },
    });`;
  const module = await bundle({ name: "own-copy", directory: import.meta.dirname, code }, packageSources);
  const archive = new TestRoute({ store, consumer: "archive", route: "payments" });
  await archive.accept({ producer: "shop", id: "p", json: { id: "p" } });
  const replay = (NAME: string, ...effects: readonly string[]) =>
    runInbox(
      ["replay", "run", "--module", module, "--stored", "archive", "--of", "shop", "--rebuild-as", NAME]
        .concat("--at-most", "1", "--by", "ann", "--why", "a test")
        .concat(effects),
      { env: { DATABASE_URL: url, NAME } },
    );
  await new TestRoute({ store, consumer: "shop", route: "payments" }).process(
    { producer: "shop", id: "p", json: { id: "p" } },
    () => [],
  );

  const dropping = await replay("dropping", "--effects", "drop");
  assert.equal(dropping.code, 0, dropping.stderr);
  assert.match((await replay("refusing")).stderr, /effect/);
  assert.deepEqual((await pool.query("select entry from booking")).rows, [{ entry: "dropping" }]);
  assert.deepEqual(
    (await admin.status()).filter(({ destination }) => destination !== undefined),
    [],
  );
});

test("a command ends although its module keeps a timer, with all its output and its exit code", async (t) => {
  const { url, file } = await project(t, "");
  const module = file(
    "timer.ts",
    `import pg from "${import.meta.resolve("pg")}";
    import { defineConsumer } from "transactional-inbox";
    setInterval(() => undefined, 1_000);
    process.stdout.write("x".repeat(5_000_000));
    export default defineConsumer({ name: "shop", pool: (url) => new pg.Pool({ connectionString: url }), routes: { a: { handler() {} } } });`,
  );
  const env = { DATABASE_URL: url };
  const { code, stdout, stderr } = await runInbox(["migrate", "--module", module], { env });
  assert.equal(code, 0, stderr);
  assert.equal(/^x*/.exec(stdout)![0].length, 5_000_000);
  assert.match(stderr, /still has a timer or a connection open/);
  assert.equal((await runInbox(["explain", "run", "--module", module], { env })).code, 1);
  assert.doesNotMatch((await runInbox(["migrate"], { env })).stderr, /timer/);
});

test("inbox run waits for work that a handler has left running, and says so", async (t) => {
  const { url, file } = await project(t, "");
  const module = file(
    "late.mjs",
    `${moduleHead}
    const handler = () => void setTimeout(() => console.log("the work has ended"), 12_000);
    export default defineConsumer({ name: "shop", pool, routes: { paid: { format: "cloudevents", handler } } });`,
  );
  const source = file("one.ndjson", { specversion: "1.0", source: "shop", type: "paid", id: "1" });
  const env = { DATABASE_URL: url };
  await runInbox(["migrate"], { env });
  const { code, stdout, stderr } = await runInbox(["run", module, "--source", source], { env });
  assert.equal(code, 0, stderr);
  assert.match(stderr, /The process ends when these have ended/);
  assert.match(stdout, /the work has ended/);
});

test("each route has its own position in a file", async (t) => {
  const { inbox, file, bookings } = await project(t, "");
  const module = file(
    "mixed.mjs",
    `import pg from "${import.meta.resolve("pg")}";
    const { defineConsumer, formats, sql } = globalThis.inboxLibrary;
    export { prepare } from "./consumer.mjs";
    const handler = ({ id }) => sql\`insert into public.booking (entry) values (\${id})\`;
    const only = (kind) => formats.custom(({ body }) =>
      [JSON.parse(Buffer.from(body))].filter((line) => line.kind === kind).map(({ id }) => ({ producer: "shop", id, payload: "{}" })));
    export default defineConsumer({
      name: "shop",
      pool: (url) => new pg.Pool({ connectionString: url }),
      routes: {
        payments: { format: only("payment"), handler },
        refunds: { format: only("refund"), handler },
      },
    });`,
  );
  const mixed = file("mixed.ndjson", { kind: "payment", id: "p" }, { kind: "refund", id: "r" });
  for (const route of ["payments", "refunds"])
    await inbox(0, "run", module, "--route", route, "--source", mixed);
  assert.deepEqual(await bookings(), ["p", "r"]);
});

test("a flag that contradicts the module is refused before anything is read", async (t) => {
  const { inbox, file, module, loaded } = await project(t, "");
  const source = ["--source", file("refunds.ndjson", { no: "r-1", back: 3 })];
  const handler = file("handler.mjs", "export default () => {};");
  const reading = ["run", module, "--route", "refunds", ...source];
  for (const [expected, ...args] of [
    ["--id-path cannot", "identify", source[1]!, "--module", module, "--id-path", "back"],
    ["--producer cannot", "identify", source[1]!, "--module", module, "--producer", "bank"],
    ["which says 7", ...reading, "--tenant", "8"],
    ["which says shop", "retention", "set", "30d", "--module", module, "--consumer", "other"],
    ["which says inbox", "status", "--module", module, "--schema", "other"],
    ["which says shop", "pause", "other", "--module", module, "--why", "a test"],
    ["payments, refunds", "run", module, ...source],
    ["payments, refunds", "run", module, "--route", "refund", ...source],
    ["Give --source", "run", module, "--route", "refunds"],
    ["--route needs", "identify", source[1]!, "--route", "refunds"],
    ["Leave out", "run", handler, "--module", module, ...source],
    ["declares no consumer", "status", "--module", handler],
  ])
    assert.match(await inbox(2, ...args), new RegExp(expected!));
  assert.equal(loaded.pools.length, 0);
});

test("each command tells a module that exports only a handler to declare a consumer", async (t) => {
  const { inbox, file } = await project(t, "");
  const handler = file(
    "handler.mjs",
    'export const options = { consumer: "shop" }; export default () => {};',
  );
  const lines = file("lines.ndjson", { id: "1" }, { id: "2" });
  for (const args of [
    ["run", handler],
    ["run", handler, "--route", "refunds", "--source", lines],
    ["certify", handler, "--messages", lines],
    ["console", handler],
    ["quarantine", "try", "1", handler],
    ["relay", "--module", handler],
    ["replay", "run", handler, "--of", "shop", "--rebuild-as", "view", "--source", lines],
  ])
    assert.match(
      await inbox(2, ...args),
      /^inbox: \S+handler\.mjs declares no consumer\. Write: export default defineConsumer\(.*\n$/,
    );
});

test("a replay refuses another handler's options, which it would not use", async (t) => {
  const { inbox, file, module } = await project(t, "");
  const fix = file("fix.mjs", "export const options = { lanes: 1 }; export default () => {};");
  const correction = ["--route", "refunds", "--compensate", "fix", "--history"];
  assert.match(
    await inbox(2, "replay", "run", fix, "--module", module, ...correction),
    /Remove the export "options"/,
  );
});

test("inbox run without a source runs the service until a signal comes", async (t) => {
  const { inbox, module, loaded, url, closing, bookings } = await project(t, "", { served: true });
  const other = closing(loaded.default.with({ url }));
  await other.route("refunds").accept({ producer: "shop", id: "r-1", payload: '{"back":3}' });
  await other.close();
  const running = inbox(0, "run", module);
  await Promise.race([running, until(() => loaded.sent.length === 1)]);
  process.emit("SIGINT");
  assert.match(await running, /shop is running/);
  assert.deepEqual(await bookings(), ["refund 7 r-1"]);
});

test("inbox run listens on the address of --host", async (t) => {
  const { inbox, module, loaded, url, closing } = await project(t, "", { served: true });
  for (const host of ["", "8080", "127.0.0.1:8080"]) await inbox(2, "run", module, "--host", host);
  assert.match(await inbox(2, "run", module, "--host", "127.0.0.1", "--source", "-"), /cannot be used with/);
  const other = closing(loaded.default.with({ url }));
  await other.route("refunds").accept({ producer: "shop", id: "r-1", payload: '{"back":3}' });
  await other.close();
  process.env["PORT"] = "0";
  onTestEnd(t, () => void delete process.env["PORT"]);
  const { mock } = t.mock.method(Server.prototype, "listen");
  const running = inbox(0, "run", module, "--host", "127.0.0.1");
  await Promise.race([
    running,
    until(() => loaded.sent.length === 1 && mock.calls[0]?.result?.listening === true),
  ]);
  const { address } = mock.calls[0]!.result!.address() as AddressInfo;
  process.emit("SIGINT");
  assert.match(await running, /running on port \d+ of 127\.0\.0\.1/);
  assert.equal(address, "127.0.0.1");
});

test("with many schemas, commands and the console find each tenant by the module", async (t) => {
  const many = 'schema: ({ tenant }) => "tenant_" + tenant, schemas: "tenant_*",';
  const { inbox, file, module, loaded, url, pool, closing, bookings } = await project(t, many, {
    tenants: ["7"],
  });
  await inbox(0, "migrate", "--module", module, "--schema", "tenant_8");
  assert.match(await inbox(0, "migrate", "--module", module), /3 schemas, all fine/);
  await inbox(2, "migrate", "--module", module, "--schema", "other");
  await inbox(2, "erase", "p-1", "--module", module, "--producer", "bank", "--dry-run");
  const payments = file("payments.ndjson", { id: "p-1", tenant: "7", cents: 1 }, { id: "p-2", tenant: "8" });
  await inbox(3, "run", module, "--route", "payments", "--source", payments);
  assert.deepEqual(await bookings(), ["payment 7 p-1"]);
  assert.match(await inbox(0, "quarantine", "list", "--module", module), /-- tenant_8[\s\S]*p-2/);
  await inbox(2, "quarantine", "try", "1", module);
  await inbox(3, "quarantine", "try", "1", module, "--schema", "tenant_8");

  const before = loaded.pools.length;
  const consumer = closing(loaded.default.with({ url }));
  const pages = inboxConsole({ consumer, basePath: "/ops", who: () => ({ name: "ann", may: "decide" }) });
  assert.equal(loaded.pools.length, before, "the console connects at the first request");
  const post = (action: string, payload: string): Promise<Response> =>
    pages(
      new Request("http://localhost/ops/schema/tenant_8/entry/1", {
        method: "POST",
        headers: { origin: "http://localhost", "sec-fetch-site": "same-origin" },
        body: new URLSearchParams({ do: action, payload, why: "a test" }),
      }),
    );
  assert.match(await (await post("try", '{"cents":2}')).text(), /insert into public\.booking/);
  assert.equal((await post("retry", '{"back":2}')).status, 409);
  assert.equal((await post("retry", '{"cents":2}')).status, 303);
  assert.equal(
    await createAdmin({ store: postgres(pool, { schema: "tenant_8" }) }).countQuarantine({ status: "open" }),
    0,
  );
});

test(
  "inbox certify tests the handler of a route, and needs its name if there are several",
  { timeout: 300_000 },
  async (t) => {
    const { file, url } = await project(t, "");
    const module = file(
      "certified.ts",
      `import pg from "${import.meta.resolve("pg")}";
     import { defineConsumer, formats, sql } from "transactional-inbox";
     export const prepare = (db) => db.query("create table paid (id text check (id like 'p-%'))");
     const handler = ({ id }) => sql\`insert into paid values (\${id})\`;
     const routes = { payments: { format: formats.json({ producer: "bank", idPath: "/no" }), handler }, other: { handler() {} } };
     export default defineConsumer({ name: "shop", pool: (url) => new pg.Pool({ connectionString: url }), routes });`,
    );
    const args = ["certify", module, "--messages", file("sample.ndjson", { no: "p-1" }, { no: "p-2" })];
    const env = { DATABASE_URL: url };
    const unnamed = await runInbox(args, { env });
    assert.deepEqual([unnamed.code, /Give --route/.test(unnamed.stderr)], [2, true], unnamed.stderr);
    const { code, stdout, stderr } = await runInbox([...args, "--route", "payments"], { env });
    assert.equal(code, 0, stdout + stderr);
  },
);

test("a route reads a file again that 0.12.0 has read with flags, unless ids may be deleted", async (t) => {
  const { inbox, file, module, bookings, pool } = await project(t, "");
  const [early, late] = ["r-1", "r-2"].map((no) => ["--source", file(`${no}.ndjson`, { no, back: 1 })]) as [
    string[],
    string[],
  ];
  const byRoute = ["run", module, "--route", "refunds"];
  for (const source of [early, late]) await inbox(0, ...byRoute, ...source);
  // A run with flags stored its position without the name of a route.
  const moved = await pool.query("update inbox.bookmark set source = replace(source, 'route:refunds:', '')");
  assert.equal(moved.rowCount, 2);
  assert.match(await inbox(0, ...byRoute, ...early), /1 duplicate/);
  await inbox(0, "retention", "set", "30d", "--module", module, "--by", "ann", "--why", "a test");
  await pool.query("update inbox.retention set deleted_to = now(), horizon = now() where consumer = 'shop'");
  assert.match(await inbox(2, ...byRoute, ...late), /without a route.*--no-resume/);
  assert.match(await inbox(0, ...byRoute, ...early), /read by an earlier run/);
  assert.match(await inbox(0, ...byRoute, ...late, "--no-resume"), /1 duplicate/);
  assert.deepEqual(await bookings(), ["refund 7 r-1", "refund 7 r-2"]);
});
