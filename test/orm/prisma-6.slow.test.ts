// Prisma 6 without `joined`. Its joined client is a row of joined/clients.ts.
import assert from "node:assert/strict";
import test from "node:test";
import { codeOf, ignore } from "../../src/errors.ts";
import { withoutOrmValues } from "../../src/message/orm-text.ts";
import { poolUseOf } from "../../src/orm/prisma/prisma-pool.ts";
import { prisma } from "../../src/orm/prisma/prisma.ts";
import type { Prisma } from "./joined/clients.ts";
import { fail, messageOf, openScene } from "./joined/scene.ts";

const asItIs = <Client>(client: Client): Client => client;
const create = (db: unknown, id: string) => (db as Prisma).order.create({ data: { id } });

for (const transactions of ["own", "shared"] as const)
  test(`the db of Prisma 6 commits and rolls back with its message, with ${transactions} transactions`, async (t) => {
    const { handle, routeWith, write, takeRows } = await openScene(t, "Prisma 6", asItIs, { transactions });
    const outcomes = await handle(
      async ({ id }, { db }) => {
        await create(db, id);
        if (id === "b") fail();
      },
      {},
      [..."abc"],
    );
    assert.match(outcomes, /^applied,[^,]*midway,applied$/);

    const route = routeWith(({ id }, { db }) => create(db, id));
    assert.equal((await route.process(messageOf("d"))).outcome, "applied");
    assert.equal((await route.process(messageOf("d"))).outcome, "duplicate");

    assert.notEqual(await handle((_, { db }) => create(db, "a").catch(ignore)), "applied");
    assert.match(await handle(async () => void (await write("outside"))), /Use the tx or db/);
    assert.deepEqual(await takeRows(), [..."acd"]);
  });

test("a transaction of Prisma 6 has an id, by which late calls are recognized", async (t) => {
  const { orm } = await openScene(t, "Prisma 6", asItIs);
  await (orm as Prisma).$transaction((tx) => assert.ok(prisma.idOf!(tx as never)), { maxWait: 60_000 });
});

test("the pool of Prisma's native engine has the size that its URL states", (t) => {
  const url = "postgres://localhost/shop?schema=public";
  process.env["SHOP_URL"] = `${url}&connection_limit=3`;
  t.after(() => delete process.env["SHOP_URL"]);
  const inlineDatasources = { db: { url: { fromEnvVar: "SHOP_URL", value: null } } };
  const sizeWith = (given: string) =>
    poolUseOf({ inlineDatasources, overrideDatasources: { db: { url: given } } })?.max;
  assert.equal(poolUseOf({ inlineDatasources })?.max, 3);
  assert.equal(sizeWith(`${url}&connection_limit=7`), 7);
  assert.equal(sizeWith(url), undefined);
});

test("errors of Prisma's Rust engine tell their SQLSTATE, and not the row that failed", () => {
  const errorOf = (reason: string, fields: object = {}): Error =>
    Object.assign(new Error(`\nInvalid \`prisma.order.create()\` invocation:\n\n\n${reason}`), {
      name: "PrismaClientKnownRequestError",
      clientVersion: "6.5.0",
      ...fields,
    });
  const ofModel = errorOf(
    'Error occurred during query execution:\nConnectorError(ConnectorError { user_facing_error: None, kind: QueryError(PostgresError { code: "23514", message: "violates \\"limit\\"", severity: "ERROR", detail: Some("Failing row contains (secret)."), column: None, hint: None }), transient: false })',
  );
  const rawReason = "Raw query failed. Code: `40P01`. Message: `ERROR: deadlock detected";
  const raw = errorOf(`${rawReason}\nDETAIL: secret\``, { code: "P2010", meta: { code: "40P01" } });
  const others = ["P2034", "P2002"].map((code) => errorOf("", { code }));
  assert.deepEqual([ofModel, raw, ...others].map(codeOf), ["23514", "40P01", "40001", "P2002"]);
  assert.deepEqual([ofModel, raw].map(withoutOrmValues), ['violates "limit"', `${rawReason}\``]);
});
