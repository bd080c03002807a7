import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin, createInbox, postgres, quarantine } from "../../../src/index.ts";
import { rejectMessage } from "../../../src/message/reject-message.ts";
import { replay, replayStored } from "../../../src/replay.ts";
import type { SchemaOf } from "../../../src/store/many-schemas/schema-stores.ts";
import { fateOf } from "../../../src/store/quarantine/fate.ts";
import type { Store } from "../../../src/store/store.ts";
import type { Scope } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { tenantDatabase } from "./support.ts";

const ann = { by: "ann", why: "a test" };
const inDoubt = { code: "replay-refused", message: /only your function "schema" can tell/ };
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
  const archive = createInbox({ store: stores, consumer: "archive", logger: log.logger });
  const admin = createAdmin({ store: stores.home });
  const warnings: string[] = [];
  return {
    pool,
    stores,
    archive,
    admin,
    warnings,
    async repair({ payload, ...identity }: ReturnType<typeof rent>): Promise<void> {
      await archive.accept(rejectMessage({ code: "malformed", text: "No id.", bytes: Buffer.from(payload) }));
      await admin.repair((await admin.listQuarantine({ status: "open" }))[0]!.id, identity, ann);
    },
    async rebuild(store: Store, consumer: string): Promise<readonly unknown[]> {
      const amounts: unknown[] = [];
      await replay({
        store,
        policy: { kind: "rebuild", of: "accounting", consumer },
        source: replayStored({ store, consumer: "archive" }),
        handler: (message) => void amounts.push(message.json()),
        inbox: { logger: { ...log.logger, warn: (text: string) => void warnings.push(text) } },
        ...ann,
      }).finished;
      return amounts;
    },
  };
}

test("a tenant's rebuild gets the archive's repaired messages in their order, and only once", async (t) => {
  const { pool, stores, archive, repair, rebuild, warnings } = await archived(t);
  await archive.accept(rent("a", 800));
  for (const one of [rent("a", 900), rent("b", 1), rent("", 2)]) await repair(one);
  await archive.accept(rent("a", 950));
  await repair(rent("a", 990));
  const [a, b] = [postgres(pool, { schema: "tenant_a" }), postgres(pool, { schema: "tenant_b" })];
  assert.deepEqual(await rebuild(a, "view"), [800, 900, 950, 990]);
  assert.match(warnings.join(), /no tenant's schema was found, such as "rent-2"/);
  assert.deepEqual(await rebuild(a, "view"), []);
  assert.deepEqual(await rebuild(stores.storeOf("tenant_a"), "other"), [800, 900, 950, 990]);
  assert.deepEqual(await rebuild(b, "view"), [1]);
});

test("a rebuild is refused if it cannot tell the schema of a repaired message", async (t) => {
  const { pool, stores, archive, repair, rebuild } = await archived(t, ({ key }) => `tenant_${key}`);
  await archive.accept([rent("", 1, "a"), rent("", 2, "b")]);
  for (const one of [rent("", 3, "a"), rent("", 4, "b")]) await repair(one);
  await assert.rejects(rebuild(postgres(pool, { schema: "tenant_a" }), "view"), inDoubt);
  assert.deepEqual(await rebuild(stores.storeOf("tenant_a"), "view"), [1, 3]);
});

test("a repaired message is not given to the only schema that has ids of its producer", async (t) => {
  const { pool, archive, repair, rebuild } = await archived(t, ({ key }) => `tenant_${key}`);
  await archive.accept(rent("", 1, "a"));
  await repair(rent("", 2, "b"));
  for (const schema of ["tenant_a", "tenant_b"])
    await assert.rejects(rebuild(postgres(pool, { schema }), "view"), inDoubt);
});

test("a schema's name does not decide if its tenant has a second schema", async (t) => {
  const { pool, archive, repair, rebuild } = await archived(t, ({ key }) => `tenant_${key}`);
  await archive.accept([rent("a", 1, "a"), rent("a", 2, "b")]);
  await repair(rent("a", 3, "b"));
  await assert.rejects(rebuild(postgres(pool, { schema: "tenant_a" }), "view"), inDoubt);
});

test("the function `schema` places a repaired message whose producer only another schema knows", async (t) => {
  const { stores, archive, repair, rebuild, warnings } = await archived(t, ({ key }) => `tenant_${key}`);
  await archive.accept([rent("", 1, "a"), { ...rent("", 2, "b"), producer: "till" }]);
  await repair({ ...rent("", 3, "a"), producer: "till" });
  await repair(rent("", 4, "missing"));
  assert.deepEqual(await rebuild(stores.storeOf("tenant_a"), "view"), [1, 3]);
  assert.match(warnings.join(), /no tenant's schema was found, such as "rent-4"/);
  assert.deepEqual(await rebuild(stores.storeOf("tenant_b"), "view"), [2]);
});

test("what was kept while a schema was away stops its rebuild, and is not shown as applied", async (t) => {
  const { stores, archive, admin, rebuild } = await archived(t);
  await archive.accept(rent("a", 1));
  const kept = createInbox({ store: stores.home, consumer: "archive@tenant_a", logger: keepLog().logger });
  await kept.process(rent("a", 2), () => quarantine("not now"));
  await admin.decide("retry", "1", ann);
  const refusal = { code: "replay-refused", message: /"archive@tenant_a"/ };
  await assert.rejects(rebuild(stores.storeOf("tenant_a"), "view"), refusal);
  await kept.work(() => [], { untilDrained: true }).finished;
  assert.equal((await fateOf(stores.home, "1"))?.is, "moved");
});
