import assert from "node:assert/strict";
import { test } from "node:test";
import type * as today from "../../src/index.ts";
import { migrate, postgres } from "../../src/index.ts";
import { ping } from "../../src/store/ping.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { testDatabase } from "../support/postgres.ts";
import { importReleased } from "./build-release.ts";
import { catalogOf } from "./catalog.ts";
import { installOldSchema } from "./old-schema.ts";
import { lastRelease, rollingReleases, type Released } from "./releases.ts";

const release = async (commit: Released) => (await importReleased(commit, ["src/index.ts"])) as typeof today;
const previous = await release(lastRelease);

for (const state of ["new", "upgraded"]) {
  async function database(t: Parameters<typeof testDatabase>[0]) {
    const made = await testDatabase(t);
    if (state === "upgraded") await previous.migrate(made.pool, { schema: made.schema });
    await migrate(made.pool, { schema: made.schema });
    return made;
  }

  test(`in a schema that is ${state}, the previous release applies messages, and reports one in quarantine`, async (t) => {
    const { pool, schema } = await database(t);
    const told: string[] = [];
    const consumer = previous.defineConsumer({
      name: "shop",
      pool,
      schema,
      logger: keepLog().logger,
      onProblem: ({ code }: { code: string }) => void told.push(code),
      routes: {
        orders: {
          handler: ({ id }: { id: string }) =>
            id === "bad" ? previous.quarantine("No such account.") : undefined,
        },
      },
    });
    onTestEnd(t, () => consumer.close());
    for (const id of ["good", "bad"])
      await consumer.route("orders").accept({ producer: "shop", id, json: {} });
    const { messages } = await consumer.runDue({ timeLimitMs: 120_000 });
    assert.deepEqual([messages.applied, messages.rejected], [1, 1]);
    assert.ok(told.includes("quarantine-open"), told.join());
  });

  test(`in a schema that is ${state}, the previous release's migrate and script undo nothing`, async (t) => {
    const made = await database(t);
    const { pool, schema } = made;
    const functions = async () =>
      (await catalogOf(made)).filter((line) => line.startsWith("CREATE OR REPLACE FUNCTION"));
    const before = await functions();
    assert.deepEqual((await previous.migrate(pool, { schema })).applied, []);
    await pool.query(await previous.printMigrations({ schema }));
    assert.ok(before.length > 100);
    assert.deepEqual(await functions(), before);
    await ping(postgres(pool, { schema }));
  });
}

test("the release before the previous one gets schema-newer", async (t) => {
  const { commit, schemaVersion } = rollingReleases.at(-2)!;
  const database = await testDatabase(t);
  const { pool, schema } = database;
  await installOldSchema(database, schemaVersion);
  await migrate(pool, { schema });
  const older = await release(commit);
  const consumer = older.defineConsumer({
    name: "shop",
    pool,
    schema,
    routes: { orders: { handler: () => assert.fail() } },
  });
  onTestEnd(t, () => consumer.close());
  const refusal = { code: "schema-newer", message: /needs transactional-inbox 0\.13\.0 or later/ };
  await assert.rejects(consumer.start({ port: false, signals: false }), refusal);
  await assert.rejects(older.migrate(pool, { schema }), refusal);
});
