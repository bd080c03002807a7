// A process that applies stored payments, and ends when none waits. The payment "deadly" kills it.
import pg from "pg";
import { postgres, sql } from "../../../src/index.ts";
import { TestRoute } from "../../support/route.ts";

const pool = new pg.Pool({ connectionString: process.argv[2], max: 4 });
const inbox = new TestRoute({
  store: postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}`, schemas: "tenant_*" }),
  consumer: "accounting",
});
const work = inbox.work(
  (message) => {
    if (message.id === "deadly") process.kill(process.pid, "SIGKILL");
    const { account } = message.json() as { account: string };
    return sql`update account set balance = balance + 1 where id = ${account}`.expecting(1);
  },
  { workerLeaseMs: 1_000, untilDrained: true },
);
await work.finished;
await pool.end();
process.disconnect?.();
