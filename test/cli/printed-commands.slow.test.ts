import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { createAdmin, postgres, quarantine } from "../../src/index.ts";
import { decider, order, releases } from "../history/using.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { runInbox } from "./run-inbox.ts";
import { quietly } from "../consumer/support.ts";
import { until } from "../support/wait.ts";
import { TestRoute } from "../support/route.ts";

for (const tenants of [[], ["a"]])
  test(`printed commands run as they are, and hide what the module hides: ${tenants.length} tenants`, async (t) => {
    const { open, url, pool } = await releases(t, tenants);
    const cwd = mkdtempSync(join(tmpdir(), "inbox-printed-"));
    onTestEnd(t, () => rmSync(cwd, { recursive: true, force: true }));
    writeFileSync(
      join(cwd, "shop.mjs"),
      `import pg from ${JSON.stringify(import.meta.resolve("pg"))};
       import { defineConsumer } from "transactional-inbox";
       export default defineConsumer({ name: "shop", pool: (url) => new pg.Pool({ connectionString: url }), redact: ["/card"],
         ${tenants.length > 0 ? 'schema: () => "tenant_a", schemas: "tenant_*",' : ""} routes: { orders: { handler() {} } } });`,
    );
    const many = tenants.length > 0 ? { schema: () => "tenant_a", schemas: "tenant_*" } : {};
    const consumer = open({ orders: { handler: () => quarantine("declined") } }, many);
    const route = consumer.route("orders");
    await consumer.start(quietly);
    await route.accept(order("1", { key: "k", payload: '{"card":"4242-4242"}' }));
    await route.accept(order("2", { key: "k" }));
    const own = createAdmin({ store: postgres(pool, { schema: tenants.length > 0 ? "tenant_a" : "inbox" }) });
    await until(async () => (await own.explain({ id: "2" }))[0]?.waitsFor === "decision");
    await new TestRoute({ store: postgres(pool), consumer: "other" }).accept(order("3"));
    const admin = createAdmin({ store: postgres(pool) });
    for (const name of ["shop", "other"]) await admin.pause(name, decider);

    const run = (line: string) => runInbox(line.split(" "), { cwd, env: { DATABASE_URL: url } });
    let printed = "";
    for (const line of ["doctor", "explain 2"]) printed += (await run(`${line} --module shop.mjs`)).stdout;
    const commands = printed.match(/(?<=npx --no-install inbox )(?:quarantine|resume) .*/g)!;
    assert.match(commands.join("\n"), /quarantine list --groups.* --module shop.mjs/);
    let shown = "";
    for (const command of new Set(commands)) {
      const { code, stdout, stderr } = await run(command);
      assert.equal(code, 0, `${command}\n${stderr}`);
      shown += stdout;
    }
    assert.match(shown, /"card": ?"\*\*\*:\/card"/);
    assert.deepEqual(
      (await admin.consumers()).filter(({ state }) => state === "paused"),
      [],
    );
  });
