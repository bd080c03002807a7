// Runs the blocks of docs/advanced/reloads.md in the development servers of Vite and Next.js.
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { after, test } from "node:test";
import { promisify } from "node:util";
import pg from "pg";
import { defineConsumer } from "../../src/index.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { installPackages } from "../support/install-packages.ts";
import { killWithUs } from "../support/kill-with-us.ts";
import { installInbox, testDatabase } from "../support/postgres.ts";
import { freePorts } from "../support/services/ports.ts";
import { until } from "../support/wait.ts";

const root = resolve(import.meta.dirname, "../..");
const guide = readFileSync(join(root, "docs/advanced/reloads.md"), "utf8");
const blocks = Object.fromEntries(
  [...guide.matchAll(/^```js\n\/\/ (\S+)\n([^]*?)^```/gm)].map(([, path, code]) => [path!, code!]),
);

const packages = await installPackages("dev-servers", {
  vite: "8.4.6",
  next: "16.5.3",
  react: "19",
  "react-dom": "19",
  pg: "8",
});
const work = mkdtempSync(join(packages, "work-"));
after(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
const library = join(work, "node_modules/transactional-inbox");
await promisify(execFile)(process.execPath, ["--import", "tsx", "scripts/build.ts", join(library, "dist")], {
  cwd: root,
});
copyFileSync(join(root, "package.json"), join(library, "package.json"));

/** Its handler and its connections tell their version. */
const billing = (schema: string, version: number): string => `
  import pg from "pg";
  import { defineConsumer, sql } from "transactional-inbox";
  import { stripe } from "transactional-inbox/senders";
  const settings = { application_name: "${schema} ${version}", idleTimeoutMillis: 0 };
  export default defineConsumer({
    name: "billing",
    schema: "${schema}",
    pool: (url) => new pg.Pool({ connectionString: url, ...settings }),
    routes: {
      stripe: { webhook: stripe({ secret: "whsec_example" }), handler() {} },
      jobs: { handler: () => sql\`insert into ${schema}.done values (${version})\` },
    },
  });`;

const servers = {
  Vite: {
    args: [join(packages, "node_modules/vite/bin/vite.js"), "--host", "127.0.0.1", "--strictPort"],
    // Loads the hooks for each request, as SvelteKit does.
    config: {
      "vite.config.js": `
        const configureServer = (vite) => void vite.middlewares.use((request, response, next) =>
          vite.ssrLoadModule("/hooks.server.js").then(() => response.end(), next));
        export default { appType: "custom", plugins: [{ name: "hooks", configureServer }] };`,
    },
  },
  "Next.js": {
    args: [join(packages, "node_modules/next/dist/bin/next"), "dev", "--hostname", "127.0.0.1"],
    config: { "next.config.js": `export default { turbopack: { root: ${JSON.stringify(root)} } };` },
  },
};

for (const [name, { args, config }] of Object.entries(servers))
  test(`${name}: after each edit, only the new handler runs, and the old connections are closed`, async (t) => {
    const { url, schema, pool } = await testDatabase(t);
    await installInbox({ url, schema });
    await pool.query("create table done (version int not null)");
    const project = mkdtempSync(join(work, "project-"));
    const files = {
      ...blocks,
      ...config,
      "package.json": '{ "type": "module" }',
      "lib/billing.js": billing(schema, 0),
    };
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(project, path)), { recursive: true });
      writeFileSync(join(project, path), text);
    }

    const { port } = await freePorts(["port"]);
    const env = { ...process.env, DATABASE_URL: url, NEXT_TELEMETRY_DISABLED: "1" };
    const server = spawn(process.execPath, [...args, "--port", String(port)], {
      cwd: project,
      env,
      detached: true,
    });
    const [guard, closed] = [killWithUs(server.pid!), once(server, "close")];
    onTestEnd(t, async () => {
      process.kill(-server.pid!, "SIGKILL");
      await closed;
      guard.cancel();
    });
    let log = "";
    for (const stream of [server.stdout, server.stderr]) stream.on("data", (text) => (log += text));

    await using sender = defineConsumer({
      name: "billing",
      schema,
      pool: () => new pg.Pool({ connectionString: url }),
      routes: { jobs: { handler: () => assert.fail("The sender runs no worker.") } },
    }).with({ url });
    const column = async (query: string): Promise<unknown[]> =>
      (await pool.query<unknown[]>({ text: query, rowMode: "array" })).rows.flat();
    const connected = `select distinct application_name from pg_stat_activity where application_name like '${schema} %'`;

    for (let version = 0; version <= 3; version++) {
      if (version > 0) writeFileSync(join(project, "lib/billing.js"), billing(schema, version));
      await until(
        async () => {
          const answer = await fetch(`http://127.0.0.1:${port}/api/stripe`).catch(() => undefined);
          await answer?.text();
          return answer !== undefined && answer.status < 500 && String(await column(connected));
        },
        (names) => names === `${schema} ${version}`,
        async () => `${String(await column(connected))}\n${log}`,
      );
      for (let n = 0; n < 10; n++)
        await sender.route("jobs").accept({ producer: "page", id: `job-${version}-${n}`, json: {} });
      await until(
        () => column("select version from done"),
        (all) => all.length === 10,
        () => log,
      );
      assert.deepEqual(await column("delete from done returning version"), Array(10).fill(version));
    }
  });
