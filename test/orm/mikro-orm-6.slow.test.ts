// MikroORM 6 runs on Knex. All other tests use version 7, which runs on Kysely.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import test from "node:test";
import type * as Mikro from "@mikro-orm/postgresql";
import { ignore } from "../../src/errors.ts";
import { errorToStore } from "../../src/message/error-text.ts";
import { message, testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { installPackages } from "../support/install-packages.ts";

const packages = { "@mikro-orm/core": "6.6.17", "@mikro-orm/postgresql": "6.6.17" };

// Its check compares with the packages of the working directory, which are those of version 7.
process.env["MIKRO_ORM_ALLOW_VERSION_MISMATCH"] = "1";

for (const transactions of ["own", "shared"] as const)
  test(`MikroORM 6 commits and rolls back with its message, with ${transactions} transactions`, async (t) => {
    const load = createRequire(join(await installPackages("mikro-orm-6", packages), "package.json"));
    const { EntitySchema, MikroORM } = load("@mikro-orm/postgresql") as typeof Mikro;
    const { url, schema, pool, inboxWith } = await testInbox(t);
    await pool.query("create table receipt (id text primary key)");
    const Receipt = new EntitySchema<{ id: string }>({
      name: "receipt",
      properties: { id: { type: "text", primary: true } },
    });
    const orm = await MikroORM.init({ clientUrl: url, schema, entities: [Receipt] });
    onTestEnd(t, () => orm.close());
    const inbox = inboxWith({ orm, transactions });

    const messages = [..."abc"].map((id) => message(id));
    await inbox.processBatch(messages, async ({ id }, { db }) => {
      const em = db as Mikro.EntityManager;
      // The savepoint fails, and the handler continues.
      await em.transactional((inner) => inner.insertMany(Receipt, [{ id: "x" }, { id: "x" }])).catch(ignore);
      await em.insert(Receipt, { id });
      orm.em.create(Receipt, { id: `${id}-global` });
      if (id === "b") throw new Error("no");
    });
    assert.equal((await inbox.process(message("a"), () => assert.fail())).outcome, "duplicate");

    const outside = await inbox.process(message("outside"), async () => {
      await orm.em.fork().insert(Receipt, { id: "outside" });
    });
    assert.equal(outside.outcome, "rejected");

    const repeated = await inbox.process(message("repeated"), async (_, { db }) => {
      await (db as Mikro.EntityManager).insert(Receipt, { id: "a-global" });
    });
    assert.match(errorToStore(repeated.error), /duplicate key value/);
    assert.doesNotMatch(errorToStore(repeated.error), /a-global/);

    const { rows } = await pool.query<{ id: string }>("select id from receipt order by id");
    assert.deepEqual(
      rows.map(({ id }) => id),
      ["a", "a-global", "c", "c-global"],
    );
  });
