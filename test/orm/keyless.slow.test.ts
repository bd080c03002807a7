import assert from "node:assert/strict";
import { test } from "node:test";
import { postgres, type MessageHandler } from "../../src/index.ts";
import { runOf } from "../inbox/memory-run.ts";
import { message } from "../inbox/support.ts";
import { keylessProxy } from "../support/keyless-proxy.ts";
import { testPool } from "../support/postgres.ts";
import { inTime, until } from "../support/wait.ts";
import { subjectNames } from "./subjects.ts";
import { testOrm } from "./test-orm.ts";

const blocked = "select from pg_locks where not granted and pg_backend_pid() = any (pg_blocking_pids(pid))";

for (const name of subjectNames)
  test(`${name}: without a process id, a blocked handler is stopped, and its message is applied once`, async (t) => {
    let url = "";
    const kit = await testOrm(t, name, async (direct) => (url = await keylessProxy(t, direct)));
    const { orm, schema, pool, add, balance } = kit;
    const store = name.includes("postgres.js")
      ? kit.store
      : postgres(await testPool(t, { url, schema }), { schema });
    const inbox = kit.inboxWith({ store, orm });
    const handler: MessageHandler = async (_message, { db }) => void (await add(db, "a"));
    const application = await pool.connect();
    try {
      await application.query("begin; select from account for update");
      const run = runOf(t, inbox, handler, { stopTimeoutMs: 0 });
      void run.deliver([message("m")]);
      await until(async () => (await application.query(blocked)).rowCount === 1);
      await inTime("the run to stop", run.stop());
    } finally {
      await application.query("rollback");
      application.release();
    }
    await until(async () => (await inbox.process(message("m"), handler)).outcome === "duplicate");
    assert.equal(await balance(), 1);
  });
