import assert from "node:assert/strict";
import { test } from "node:test";
import { PgDialect } from "drizzle-orm/pg-core";
import { NeonHttpSession } from "drizzle-orm/neon-http/session";
import { drizzle } from "drizzle-orm/node-postgres";
import { drizzle as proxy } from "drizzle-orm/pg-proxy";
import { ormFrom } from "../../src/orm/orm.ts";

const unused = (): never => assert.fail("The client was called.");
const clientWith = (...methods: string[]): object =>
  Object.assign(() => unused(), Object.fromEntries(methods.map((name) => [name, unused])));

test("Drizzle on a driver that the inbox lacks is refused by that driver's name, whatever the store uses", () => {
  const neon = clientWith("query", "unsafe", "transaction");
  const session = new NeonHttpSession(neon, new PgDialect(), undefined);
  const onNeon = Object.assign(drizzle.mock(), { _: { session } });
  for (const driver of ["pg", "postgres"]) {
    assert.throws(() => ormFrom(onNeon, driver), {
      code: "invalid-option",
      message: /uses the HTTP client of Neon.*drizzle-orm\/neon-serverless/,
    });
    assert.throws(() => ormFrom(proxy(unused), driver), /does not know \(PgRemoteSession\)/);
  }
});

test("Bun.SQL is not taken for postgres.js", () => {
  const sql = clientWith("unsafe", "reserve", "begin", "commitDistributed");
  assert.throws(() => ormFrom(sql, "postgres"), /orm takes your Drizzle/);
});

test("Drizzle on pg needs no pool of its own", () => {
  assert.equal(ormFrom(drizzle.mock(), "pg").name, "Drizzle");
});
