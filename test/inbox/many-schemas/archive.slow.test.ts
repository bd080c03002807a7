import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin, defineConsumer, postgres, quarantine } from "../../../src/index.ts";
import { rejectMessage } from "../../../src/message/reject-message.ts";
import { replay } from "../../../src/replay.ts";
import type { SchemaOf } from "../../../src/store/many-schemas/schema-stores.ts";
import { fateOf } from "../../../src/store/quarantine/fate.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { tenantDatabase } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

const ann = { by: "ann", why: "a test" };
const rent = (tenant: string, amount: number, key = "flat") => ({
  producer: "shop",
  tenant,
  id: `rent-${amount}`,
  key,
  payload: String(amount),
});

async function archived(t: Scope, schema: SchemaOf = ({ tenant }) => `tenant_${tenant}`) {
  const { pool } = await tenantDatabase(t, ["a", "b"]);
  const stores = postgres(pool, { schema, schemas: "tenant_*" });
  const log = keepLog();
  const archive = new TestRoute({ store: stores, consumer: "archive", logger: log.logger });
  const admin = createAdmin({ store: stores.home });
  return {
    pool,
    stores,
    archive,
    admin,
    async repair({ payload, ...identity }: ReturnType<typeof rent>): Promise<void> {
      await archive.accept(rejectMessage({ code: "malformed", text: "No id.", bytes: Buffer.from(payload) }));
      await admin.repair((await admin.listQuarantine({ status: "open" }))[0]!.id, identity, ann);
    },
    async rebuild(tenant: string, name: string, allowMissingSchema = false): Promise<readonly unknown[]> {
      const amounts: unknown[] = [];
      const consumer = defineConsumer({
        name,
        pool,
        schema,
        schemas: "tenant_*",
        logger: log.logger,
        routes: { events: { handler: (message) => void amounts.push(message.json()) } },
      });
      onTestEnd(t, consumer.close);
      await replay({
        consumer,
        route: "events",
        schema: `tenant_${tenant}`,
        policy: { kind: "rebuild", of: "accounting", consumer: name },
        source: { stored: "archive" },
        allowMissingSchema,
        ...ann,
      }).finished;
      return amounts;
    },
  };
}

test("a tenant's rebuild gets the archive's repaired messages in their order, and only once", async (t) => {
  const { archive, repair, rebuild } = await archived(t);
  await archive.accept(rent("a", 800));
  for (const one of [rent("a", 900), rent("b", 1), rent("", 2)]) await repair(one);
  await archive.accept(rent("a", 950));
  await repair(rent("a", 990));
  await assert.rejects(rebuild("a", "view"), { code: "replay-refused", message: /allowMissingSchema/ });
  assert.deepEqual(await rebuild("a", "view", true), [800, 900, 950, 990]);
  assert.deepEqual(await rebuild("a", "view", true), []);
  assert.deepEqual(await rebuild("a", "other", true), [800, 900, 950, 990]);
  assert.deepEqual(await rebuild("b", "view", true), [1]);
});

test("a rebuild finds the schema of a repaired message by its key", async (t) => {
  const { archive, repair, rebuild } = await archived(t, ({ key }) => `tenant_${key}`);
  await archive.accept([rent("", 1, "a"), rent("", 2, "b")]);
  for (const one of [rent("", 3, "a"), rent("", 4, "b")]) await repair(one);
  assert.deepEqual(await rebuild("a", "view"), [1, 3]);
});

test("the function `schema` places a repaired message whose producer only another schema knows", async (t) => {
  const { archive, repair, rebuild } = await archived(t, ({ key }) => `tenant_${key}`);
  await archive.accept([rent("", 1, "a"), { ...rent("", 2, "b"), producer: "till" }]);
  await repair({ ...rent("", 3, "a"), producer: "till" });
  await repair(rent("", 4, "missing"));
  await assert.rejects(rebuild("a", "view"), { code: "replay-refused", message: /allowMissingSchema/ });
  assert.deepEqual(await rebuild("a", "view", true), [1, 3]);
  assert.deepEqual(await rebuild("b", "view", true), [2]);
});

test("what was kept while a schema was away stops its rebuild, and is not shown as applied", async (t) => {
  const { stores, archive, admin, rebuild } = await archived(t);
  await archive.accept(rent("a", 1));
  const kept = new TestRoute({ store: stores.home, consumer: "archive@tenant_a", logger: keepLog().logger });
  await kept.process(rent("a", 2), () => quarantine("not now"));
  await admin.decide("retry", "1", ann);
  const refusal = { code: "replay-refused", message: /"archive@tenant_a"/ };
  await assert.rejects(rebuild("a", "view"), refusal);
  await kept.work(() => [], { untilDrained: true }).finished;
  assert.equal((await fateOf(stores.home, "1"))?.is, "moved");
});
