import assert from "node:assert/strict";
import { test } from "node:test";
import postgres from "postgres";
import { postgresJsDriver } from "../../../src/store/drivers/postgres-js.ts";
import { inTime } from "../../support/wait.ts";
import { testUrl } from "../../support/postgres.ts";
import { driverContract } from "./contract.ts";
import { postgresJs, postgresJs4, postgresJsUnprepared } from "./subject.ts";

driverContract(postgresJs);
driverContract(postgresJs4);
driverContract(postgresJsUnprepared);

test("a client ends after a connection comes back that was in use when it began to end", async () => {
  const sql = postgres(await testUrl(), { max: 1 });
  const connection = await postgresJsDriver(sql as never).connect(10_000);
  const ended = sql.end();
  await connection.query("select 1");
  connection.release();
  await inTime("the end of the client", ended);
});

test("a call that postgres.js has forgotten opens no connection after the client has ended", async (t) => {
  const sql = postgres(await testUrl(), { max: 1 });
  t.mock.timers.enable({ apis: ["setInterval"] });
  const driver = postgresJsDriver(sql as never);
  const [first, forgotten, third] = [1, 2, 3].map(() => driver.connect(20_000));
  const held = await first!;
  await held.query("select 1");
  held.discard();
  const last = await third!;
  last.release();
  await inTime("the end of the client", sql.end());
  t.mock.timers.tick(50);
  await assert.rejects(forgotten!, /CONNECTION_ENDED/);
});
