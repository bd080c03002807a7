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
