import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test, type TestContext } from "node:test";
import { runInThisContext } from "node:vm";
import createKnex, { type Knex } from "knex";
import pg from "pg";
import { DataSource, type QueryRunner } from "typeorm";
import { migrate, postgres, type printMigrations } from "../../src/index.ts";
import { ping } from "../../src/store/ping.ts";
import { importReleased } from "../releases/build-release.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { copiedDatabase } from "../support/copied-database.ts";
import { testPool } from "../support/postgres.ts";

const page = readFileSync("docs/operations/migration-tools.md", "utf8");
const released = (await importReleased("d66cb5af", ["src/store/schema/install.ts"])) as {
  printMigrations: typeof printMigrations;
};
const script = `${await released.printMigrations({ transaction: false })} create table orders (id text);`;

/** Each tool has one migration, with the script of 0.11.0 and a table of the application. */
const tools = {
  async TypeORM(t: TestContext, url: string): Promise<object> {
    class Inbox1800000000000 {
      up = (runner: QueryRunner) => runner.query(script);
      down = () => Promise.resolve();
    }
    const dataSource = new DataSource({ type: "postgres", url, migrations: [Inbox1800000000000] });
    await dataSource.initialize();
    onTestEnd(t, () => dataSource.destroy());
    return { dataSource };
  },
  async Knex(t: TestContext, url: string): Promise<object> {
    const migrationSource: Knex.MigrationSource<string> = {
      getMigrations: async () => ["inbox"],
      getMigrationName: (name) => name,
      getMigration: async () => ({ up: (trx) => trx.raw(script), down: async () => undefined }),
    };
    const knex = createKnex({ client: "pg", connection: url, migrations: { migrationSource } });
    onTestEnd(t, () => knex.destroy());
    return { knex };
  },
};

for (const [name, open] of Object.entries(tools)) {
  for (const order of ["before", "after"]) {
    test(`the guide's migrate works ${order} ${name} runs the script of 0.11.0 on an empty database`, async (t) => {
      const lines = /```js\n(import pg[^`]*)/.exec(page)![1]!.split("\n");
      const ours = lines.filter((line) => !/^import |\/\/ (TypeORM|Knex)$/.test(line));
      const theirs = lines.find((line) => line.endsWith(`// ${name}`))!;
      const body = (order === "before" ? [...ours, theirs] : [theirs, ...ours]).join("\n");
      const url = await copiedDatabase(t, []);
      const names = { pg, migrate, process: { env: { DATABASE_URL: url } }, ...(await open(t, url)) };
      const deploy = runInThisContext(`async ({ ${Object.keys(names).join()} }) => {\n${body}\n}`) as (
        names: object,
      ) => Promise<void>;
      const pool = await testPool(t, { url });
      for (const deployment of ["first", "second"]) {
        await deploy(names);
        await ping(postgres(pool));
        assert.equal((await pool.query("select from orders")).rowCount, 0, deployment);
      }
    });
  }
}
