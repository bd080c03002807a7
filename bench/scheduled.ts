import { httpReceiver } from "../src/webhooks/http.ts";
import { createInbox, migrate, postgres, runDue } from "../src/index.ts";
import { createRelay } from "../src/relay.ts";
import { benchPool, benchServer, freshSchema, median, quantile } from "./setup.ts";

/** Times `runDue` for a receiver and a relay with nothing to do, on a warm pool, by turns with `select 1`. */
export async function benchScheduled({ calls }: { readonly calls: number }): Promise<void> {
  const server = await benchServer();
  const { schema, drop } = await freshSchema(server.url, 1);
  const pool = benchPool(server.url, schema, 5, false);
  try {
    await migrate(pool, { schema });
    const store = postgres(pool, { schema });
    let statements = 0;
    let connections = 0;
    const counted: typeof store = {
      ...store,
      async connect(timeoutMs) {
        const connection = await store.connect(timeoutMs);
        connections++;
        return { ...connection, query: (...query) => (statements++, connection.query(...query)) };
      },
    };
    const inbox = createInbox({ store: counted, consumer: "billing" });
    const receivers = [httpReceiver({ inbox, identity: "stripe", verify: false, handler: () => undefined })];
    const relays = [createRelay({ store: counted, destinations: { mail: () => undefined } })];
    const call = (): Promise<unknown> => runDue({ receivers, relays, timeLimitMs: 50_000 });
    for (let i = 0; i < 5; i++) await call();
    [statements, connections] = [0, 0];
    const [callMs, selectMs]: [number[], number[]] = [[], []];
    for (let i = 0; i < calls; i++) {
      callMs.push(await timed(call));
      selectMs.push(await timed(() => pool.query("select 1")));
    }
    console.table({
      "median, ms": median(callMs).toFixed(1),
      "95th percentile, ms": quantile(callMs, 0.95).toFixed(1),
      "select 1, median, ms": median(selectMs).toFixed(2),
      "statements, with begin and commit": (statements / calls).toFixed(1),
      "connections taken from the pool": (connections / calls).toFixed(1),
    });
  } finally {
    await pool.end();
    await drop();
    await server.stop();
  }
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await work();
  return performance.now() - startedAt;
}
