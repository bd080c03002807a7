import { performance } from "node:perf_hooks";
import { findIgnored } from "../src/consumer/apply-ignored.ts";
import { openPartsOf } from "../src/consumer/define-consumer.ts";
import { defineConsumer, migrate, type Consumer } from "../src/index.ts";
import { admin, benchPool, benchServer, freshSchema, median } from "./setup.ts";

// What `inbox history apply` costs for 20 messages, beside few and many applied ones.

const rounds = 5;

interface Cost {
  readonly ids: number;
  readonly ms: number;
  readonly blocks: number;
}

const blocksSql =
  "select sum(shared_blks_hit + shared_blks_read)::int as blocks from public.pg_stat_statements where toplevel";

/** Prints the median times and blocks, and their ratios. Each applied message has its id in the ledger and its row in the history. */
export async function benchHistoryApply(sizes: readonly [number, number]): Promise<void> {
  const server = await benchServer({ counts: true });
  try {
    await admin(server.url, ["create extension if not exists pg_stat_statements schema public"]);
    const [few, many] = [await measure(server.url, sizes[0]), await measure(server.url, sizes[1])];
    for (const { ids, ms, blocks } of [few, many])
      process.stdout.write(`${ids} ids: ${Math.round(ms)} ms, ${blocks} blocks\n`);
    process.stdout.write(
      `Ratios: ${(many.ms / few.ms).toFixed(2)} in time, ${(many.blocks / few.blocks).toFixed(2)} in blocks\n`,
    );
  } finally {
    await server.stop();
  }
}

async function measure(url: string, ids: number): Promise<Cost> {
  const { schema, drop } = await freshSchema(url, 1);
  const pool = benchPool(url, schema, 4, true);
  const open = (ignores: boolean): Consumer =>
    defineConsumer({
      name: "shop",
      schema,
      pool,
      routes: { stripe: { history: "30d", ignore: () => ignores, handler: () => [] } },
    });
  const [before, after] = [open(true), open(false)];
  try {
    await migrate(pool, { schema });
    await admin(url, [
      ...fillSql(schema, ids),
      `vacuum analyze ${schema}.message, ${schema}.inbox_history`,
      "checkpoint",
    ]);
    const route = (await openPartsOf(after)).routes.get("stripe")!;
    const place = { route, store: await after.store(), home: undefined };
    const times: number[] = [];
    const blocks: number[] = [];
    for (let round = 0; round < rounds; round++) {
      const messages = Array.from({ length: 20 }, (_, n) => ({
        producer: "stripe",
        id: `${round}-${n}`,
        payload: "{}",
      }));
      await before.route("stripe").processBatch(messages);
      await admin(url, ["select public.pg_stat_statements_reset()"]);
      const startedAt = performance.now();
      const { applied } = await (
        await findIgnored(place, {})
      ).apply({ by: "bench", why: "measuring" }, () => undefined);
      times.push(performance.now() - startedAt);
      blocks.push((await pool.query<{ blocks: number }>(blocksSql)).rows[0]!.blocks);
      if (applied !== 20) throw new Error(`${applied} of 20 messages were applied.`);
    }
    return { ids, ms: median(times), blocks: median(blocks) };
  } finally {
    await Promise.all([before.close(), after.close()]);
    await pool.end();
    await drop();
  }
}

const fillSql = (schema: string, ids: number): readonly string[] => [
  `insert into ${schema}.message (digest, processed_at, consumer, tenant, producer, message_id, fingerprint_mode, handler_version, fingerprint)
   select ${schema}.digest_of('shop', '', 'stripe', 'evt_' || n), now() - n * interval '1 second', 'shop', '', 'stripe', 'evt_' || n, 'b', '1', ''
     from generate_series(1, ${ids}) n`,
  `insert into ${schema}.inbox_history (digest, handled_at, outcome, consumer, source, tenant, producer, message_id, handler_version,
                                        fingerprint_mode, fingerprint, headers, payload)
   select digest, processed_at, 'applied', consumer, 'stripe', tenant, producer, message_id, '1', 'b', '', '{}', '{}' from ${schema}.message`,
];
