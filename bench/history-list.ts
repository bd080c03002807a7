import { performance } from "node:perf_hooks";
import Table from "cli-table3";
import { inboxConsole } from "../src/console/console.ts";
import { createAdmin, migrate, postgres, type HistoryListOptions } from "../src/index.ts";
import { admin as runAsAdmin, benchPool, benchServer, freshSchema, median } from "./setup.ts";

// What people wait for when the history has many rows: lists, a message's payload, and a search for text.

const dayMs = 86_400_000;
const listMs = 1_000;
/** A search stops after five seconds. */
const searchMs = 6_000;

interface Answer {
  readonly name: string;
  readonly ms: number;
  readonly mostMs: number;
  readonly found: string;
}

/** Measures with so many rows of 30 days: three routes, 40 types, 100 tenants, ten rows for each key, and payloads of about 1 KB. */
export async function benchHistoryList(options: {
  readonly json: boolean;
  readonly rows: number;
}): Promise<void> {
  const server = await benchServer();
  const { schema, drop } = await freshSchema(server.url, 1);
  const pool = benchPool(server.url, schema, 4, true);
  try {
    await migrate(pool, { schema });
    await runAsAdmin(server.url, [fillSql(schema, options.rows), `vacuum analyze ${schema}.inbox_history`]);
    const store = postgres(pool, { schema });
    const admin = createAdmin({ store });
    const answers: Answer[] = [];
    async function measure(name: string, mostMs: number, ask: () => Promise<string>): Promise<void> {
      const times: number[] = [];
      let found = "";
      for (let runs = mostMs === listMs ? 5 : 1; runs > 0; runs--) {
        const started = performance.now();
        found = await ask();
        times.push(performance.now() - started);
      }
      answers.push({ name, ms: median(times), mostMs, found });
    }
    const list =
      (filter: HistoryListOptions, by = admin) =>
      async (): Promise<string> => {
        const { rows, searched, stoppedAt } = await by.listHistory(filter);
        return `${rows.length}${searched > 0 ? ` in ${searched}` : ""}${stoppedAt === undefined ? "" : ", stopped"}`;
      };
    const ago = (days: number): Date => new Date(Date.now() - days * dayMs);
    const lists: Record<string, HistoryListOptions> = {
      newest: {},
      key: { key: "ch_17" },
      "key that no row has": { key: "none" },
      type: { type: "charge.type_7" },
      "type that no row has": { type: "none" },
      tenant: { tenant: "shop_17" },
      "tenant that no row has": { tenant: "none" },
      route: { route: "github" },
      "route that no row has": { route: "none" },
      "two hours": { since: ago(20), until: ago(20 - 1 / 12) },
      "time that no row has": { until: ago(40) },
      "type, route and time": { type: "charge.type_7", route: "stripe", until: ago(20) },
      "type that its route never has": { type: "charge.type_7", route: "github" },
      "type that its tenant never has": { type: "charge.type_7", tenant: "shop_18" },
      ignored: { outcome: "ignored" },
    };
    for (const [name, filter] of Object.entries(lists)) await measure(`list: ${name}`, listMs, list(filter));
    const explain = (request: object) => async (): Promise<string> =>
      String((await admin.explain({ id: "evt_17", ...request }))[0]?.history?.length);
    await measure("explain", listMs, explain({ consumer: "shop", producer: "stripe", tenant: "shop_17" }));
    await measure("explain, by the id alone", searchMs, explain({}));
    const text = "customer-17@example.com";
    await measure("text", searchMs, list({ text }));
    await measure(
      "text, with redact",
      searchMs,
      list({ text }, createAdmin({ store, redact: ["/data/object/card"] })),
    );
    const pages = inboxConsole({ store, who: () => ({ name: "bench", may: "read" }) });
    await measure("search in the console", searchMs, async () => {
      const { status } = await pages(new Request("http://localhost/search?q=ch_17"));
      return `status ${status}`;
    });

    if (options.json) process.stdout.write(`${JSON.stringify({ rows: options.rows, answers })}\n`);
    else {
      const head = [`${options.rows.toLocaleString("en")} rows`, "ms", "found"];
      const table = new Table({ head, style: { head: [], compact: true } });
      for (const { name, ms, found } of answers) table.push([name, Math.round(ms), found]);
      process.stdout.write(`${table.toString()}\n`);
    }
    const slow = answers.filter(({ ms, mostMs }) => ms >= mostMs);
    if (slow.length > 0) {
      process.stderr.write(`Too slow: ${slow.map(({ name }) => name).join(", ")}.\n`);
      process.exitCode = 3;
    }
  } finally {
    await pool.end();
    await drop();
    await server.stop();
  }
}

/** Events like those of a payment provider. They have escapes, so a search must decode each one. */
export const fillSql = (schema: string, rows: number): string => `
insert into ${schema}.inbox_history
select ${schema}.digest_of('shop', 'shop_' || n % 100, 'stripe', 'evt_' || n), now() - (${rows} - n) * (interval '30 days' / ${rows}),
       case when n % 40 = 39 then 'ignored' else 'applied' end, 'shop',
       case when n % 1000 = 0 then 'github' when n % 10 = 0 then 'refunds' else 'stripe' end, 'shop_' || n % 100, 'stripe', 'evt_' || n,
       'ch_' || n % ${Math.ceil(rows / 10)}, 'charge.type_' || n % 40, null, '1', 'b', substr(sha256(n::text::bytea), 1, 16), null,
       '{"content-type":"application/json","user-agent":"Stripe/1.0","stripe-signature":"t=1900000000,v1=' || md5(n::text) || '"}',
       convert_to(json_build_object('id', 'evt_' || n, 'object', 'event', 'type', 'charge.type_' || n % 40, 'data', json_build_object('object',
         json_build_object('amount', n % 9973, 'email', 'customer-' || n % 50000 || '@example.com', 'description', E'Order "' || n || E'"\\nThank you',
           'receipt_url', 'https://pay.example.com/r/' || md5(n::text) || '?to=a%40b', 'card', json_build_object('last4', '4242'),
           'metadata', (select json_object_agg('field_' || f, md5(n || '-' || f)) from generate_series(1, 14) f))))::text, 'utf8')
  from generate_series(1, ${rows}) n`;
