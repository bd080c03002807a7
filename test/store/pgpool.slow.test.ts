import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import postgresJs from "postgres";
import postgresJs4 from "postgres-4";
import { createAdmin, defineConsumer, migrate, PermanentError, postgres, sent } from "../../src/index.ts";
import { doctor } from "../../src/doctor/doctor.ts";
import { ping } from "../../src/store/ping.ts";
import { message, quietly } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { pgpoolPath, startPgpool } from "../support/pgpool.ts";
import { testPool } from "../support/postgres.ts";
import { startReplicas } from "../support/replicas.ts";
import { requireOrSkip } from "../support/require-or-skip.ts";
import { until } from "../support/wait.ts";

const pools = {
  pg: (url: string) => new pg.Pool({ connectionString: url, max: 4 }),
  "postgres.js 3": (url: string) => postgresJs(url, { max: 4, onnotice: () => undefined }),
  "postgres.js 4": (url: string) => postgresJs4(url, { max: 4, onnotice: () => undefined }),
};

for (const [name, makePool] of Object.entries(pools))
  // Pgpool-II announces the process id from its last node.
  for (const primaryNode of [0, 1])
    test(`${name}: a service works behind Pgpool-II with the primary as node ${primaryNode}, although the standby knows nothing of the inbox`, async (t) => {
      if (!requireOrSkip(t, pgpoolPath !== undefined, "pgpool is not installed (Debian: pgpool2)")) return;
      const replicas = await startReplicas("asynchronous");
      onTestEnd(t, () => replicas.stop());
      const url = await startPgpool(t, replicas.urls, primaryNode);
      // Any read of a table that reaches the standby now fails.
      replicas.cutReplication();
      const direct = await testPool(t, { url: replicas.urls[0]! });
      await direct.query("create table public.paid (id text)");
      const pool = makePool(url);
      onTestEnd(t, () => (pool instanceof pg.Pool ? pool.end() : pool.end({ timeout: 1 })));
      await migrate(pool);

      const { logger, logged } = keepLog();
      const mails: string[] = [];
      const consumer = defineConsumer({
        name: "shop",
        pool,
        logger,
        routes: {
          orders: {
            async handler({ id }, { tx, outbox }) {
              if (id === "bad") throw new PermanentError("no such account");
              await tx.query("select from public.paid where id = $1", [id]);
              await tx.query("insert into public.paid values ($1)", [id]);
              outbox.send({ destination: "mail", id, json: {} });
            },
          },
        },
        destinations: { mail: ({ id }) => (mails.push(id), sent()) },
      });
      onTestEnd(t, () => consumer.close());
      await consumer.start(quietly);
      const orders = consumer.route("orders");
      assert.equal((await orders.process(message("a", "k"))).outcome, "applied");
      assert.equal((await orders.process(message("a", "k"))).outcome, "duplicate");
      for (const id of ["b", "c", "bad"]) await orders.accept(message(id));
      const store = postgres(pool);
      await until(
        async () => mails.length >= 3 && (await createAdmin({ store }).countQuarantine()) === 1,
        Boolean,
        () => logged,
      );
      assert.deepEqual(mails.toSorted(), ["a", "b", "c"]);
      assert.equal((await direct.query("select from public.paid")).rowCount, 3);
      assert.ok((await doctor(store)).every(({ code }) => code !== "read-only"));
      assert.doesNotMatch(logged.join("\n"), /does not exist|does not answer|failover|missing/);
    });

test("a server that really only reads is refused", async (t) => {
  const replicas = await startReplicas("synchronous");
  onTestEnd(t, () => replicas.stop());
  await migrate(await testPool(t, { url: replicas.urls[0]! }));
  const standby = await testPool(t, { url: replicas.urls[1]! });
  await until(async () => (await standby.query("select from pg_namespace where nspname = 'inbox'")).rowCount);
  await assert.rejects(ping(postgres(standby)), /only reads/);
});
