// A client is joined wholly, or the user is warned.
import assert from "node:assert/strict";
import test from "node:test";
import { drizzle, type NodePgDatabase } from "drizzle-orm/node-postgres";
import { pgTable, text } from "drizzle-orm/pg-core";
import type pg from "pg";
import { joined } from "../../../src/joined.ts";
import { ormFrom } from "../../../src/orm/orm.ts";
import { subjectNames } from "../subjects.ts";
import { testOrm } from "../test-orm.ts";
import { clients } from "./clients.ts";
import { openScene } from "./scene.ts";

const warningsOf = (orm: object, driver = "pg"): string => ormFrom(orm, driver).warnings("inbox").join();

for (const name of Object.keys(clients))
  test(`a joined ${name} gets no warning`, async (t) => {
    const { handle, write, logged } = await openScene(t, name, joined);
    assert.deepEqual(
      [await handle(() => write("a")), logged.filter((line) => /lacks|partly/.test(line))],
      ["applied", []],
    );
  });

/** Paths to members that a later version might rename. */
const members: Partial<Record<string, readonly string[]>> = {
  "Drizzle on pg": ["_.session.dialect"],
  Knex: ["client._query", "client.acquireConnection"],
  Prisma: [
    "_request",
    "_engine.transaction",
    "_requestHandler.dataloader.options.batchLoader",
    "_createItxClient",
  ],
  Sequelize: ["connectionManager.getConnection"],
};

for (const name of subjectNames)
  test(`${name} is checked for the members that the inbox relies on`, async (t) => {
    const { orm } = await testOrm(t, name);
    assert.doesNotMatch(warningsOf(orm, name.includes("postgres.js") ? "postgres" : "pg"), /lacks/);
    for (const path of members[name] ?? []) {
      const steps = path.split(".");
      const member = steps.pop()!;
      const root = name === "Prisma" ? (Reflect.get(orm, "_originalClient") as object) : orm;
      const owner = steps.reduce((at, step) => Reflect.get(at, step) as object, root);
      const value: unknown = Reflect.get(owner, member);
      Object.defineProperty(owner, member, { value: undefined, configurable: true, writable: true });
      assert.match(warningsOf(orm), /lacks .*Writes may be lost or doubled/, path);
      Reflect.set(owner, member, value);
    }
  });

const orders = pgTable("orders", { id: text() });

/** An application's own wrapper, whose getters lead reads to a replica. */
function splitReads(
  primary: NodePgDatabase,
  replica: NodePgDatabase,
  { configurable = true, showsPrimary = true },
) {
  const wrapper = { ...primary, ...(showsPrimary && { $primary: primary }) };
  for (const name of ["select", "insert", "execute", "transaction"] as const) {
    const target = name === "select" ? replica : primary;
    Object.defineProperty(wrapper, name, { get: () => target[name].bind(target), configurable });
  }
  return wrapper as NodePgDatabase;
}

for (const [shape, isWhole] of [
  [{}, true],
  [{ configurable: false }, false],
  [{ showsPrimary: false }, false],
] as const)
  test(`a wrapper for replicas ${JSON.stringify(shape)} ${isWhole ? "is joined wholly" : "gets a warning"}`, async (t) => {
    const { handle, pool, openApplication, logged } = await openScene(t, "Drizzle on pg", (client) => client);
    const replica = (await openApplication()).orm as NodePgDatabase;
    const db = joined(splitReads(drizzle(pool as pg.Pool), replica, shape));
    let seen = 0;
    const handler = async () => {
      await db.insert(orders).values({ id: "a" });
      seen = (await db.select().from(orders)).length;
    };
    assert.equal(await handle(handler, { orm: () => db }), "applied");
    assert.deepEqual(
      [seen === 1, logged.some((line) => line.includes("only partly joined"))],
      [isWhole, !isWhole],
    );
  });
