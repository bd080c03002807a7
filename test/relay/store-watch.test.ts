import assert from "node:assert/strict";
import test from "node:test";
import { sent } from "../../src/relay/answer.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { message, testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { until } from "../support/wait.ts";

test("a statement that the database refuses is logged as an error, not as an outage", async (t) => {
  const { inbox, store, pool } = await testInbox(t);
  const { logger, logged } = keepLog();
  await inbox.process(message("1"), (_, { outbox }) => void outbox.send({ destination: "mail", json: {} }));
  await pool.query(`
    create function refuse() returns trigger language plpgsql as $$ begin raise 'not today'; end $$;
    create trigger refuse before delete on waiting for each row execute function refuse()`);
  const relay = createRelay({ producer: "accounting", store, logger, destinations: { mail: () => sent() } });
  onTestEnd(t, () => relay.stop());
  await relay.start();
  await until(() => logged.some((line) => /^error: .*not today/.test(line)));
  await pool.query("drop function refuse cascade");
  await until(async () => (await pool.query("select from waiting")).rowCount === 0);
  assert.deepEqual(
    logged.filter((line) => line.includes("The database")),
    [],
  );
});
