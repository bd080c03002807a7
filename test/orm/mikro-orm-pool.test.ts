import assert from "node:assert/strict";
import test from "node:test";
import { MikroORM } from "@mikro-orm/postgresql";
import { ormFrom } from "../../src/orm/orm.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { testUrl } from "../support/postgres.ts";

test("the inbox knows the size and the load of MikroORM's pool", async (t) => {
  const discovery = { warnWhenNoEntities: false };
  const given = await MikroORM.init({
    clientUrl: await testUrl(),
    entities: [],
    discovery,
    pool: { max: 3 },
  });
  onTestEnd(t, () => given.close());
  const orm = ormFrom(given, "pg");
  const during = await given.em.fork().transactional(() => Promise.resolve(orm.poolUse()));
  assert.deepEqual(
    [during, orm.poolUse()],
    [
      { max: 3, demand: 1 },
      { max: 3, demand: 0 },
    ],
  );
});
