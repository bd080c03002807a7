import assert from "node:assert/strict";
import test from "node:test";
import { sql, type MessageHandler } from "../../src/index.ts";
import { certification, type CertificationCase } from "../../src/testing.ts";
import { testUrl } from "../support/postgres.ts";
import { declaring } from "./support.ts";

async function caseOf(
  name: string,
  handler: MessageHandler,
  ignore: string[] = [],
): Promise<CertificationCase> {
  const cases = certification({
    ...declaring({ handler }),
    ignore,
    url: await testUrl(),
    messages: [{ payload: 1 }, { payload: 2 }],
    prepare: (db) =>
      db.query(`
        create table account (id serial primary key, rank int);
        insert into account (rank) values (3), (4);
        create table booking (id int generated always as identity primary key, account int references account, amount int);
        create table latest (account int references account);
        insert into latest values (null)`),
  });
  return cases.find((one) => one.name.includes(name))!;
}

test("a new serial id is ignored, also if another column holds the same number", async () => {
  const book: MessageHandler = (message) =>
    sql`insert into booking (account, amount) values (1, ${message.json()})`;
  for (const name of ["before the commit", "another order"])
    await assert.doesNotReject((await caseOf(name, book)).run);
});

test("a foreign key to a prepared row is compared, also if that row's table is ignored", async () => {
  const lastWins: MessageHandler = (message) => sql`update latest set account = ${message.json()}`;
  const { run } = await caseOf("another order", lastWins, ["account"]);
  await assert.rejects(run, /expected: account 2\n\s+found: +account 1/);
});
