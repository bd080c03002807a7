// One instance of a serverless function: it has no worker and no running relay, and does nothing between requests.
import { AsyncLocalStorage } from "node:async_hooks";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import pg from "pg";
import { toNodeListener } from "../../../src/http.ts";
import { defineConsumer, PermanentError, sent } from "../../../src/index.ts";

const [url = "", schema = "", secret = ""] = process.argv.slice(2);
const pool = new pg.Pool({ connectionString: url, options: `-c search_path=${schema}`, max: 5 });
const logger = { debug() {}, info() {}, warn() {}, error() {} };
const inRequest = new AsyncLocalStorage<true>();

const billing = defineConsumer({
  name: "billing",
  pool,
  schema,
  logger,
  retry: { delayMs: 50, maxDelayMs: 200 },
  workerLeaseMs: 1_000,
  routes: {
    stripe: {
      format: "stripe",
      webhook: { verify: { scheme: "stripe", secret } },
      async handler(message, { tx, outbox }) {
        const { n } = message.json() as { n: number };
        const isStored = inRequest.getStore() === undefined;
        // It goes to quarantine, so only a scheduled call can apply it.
        if (!isStored && n % 2 === 0) throw new PermanentError("This payment needs an operator.");
        await tx.query("insert into applied (message_id) values ($1)", [message.id]);
        await tx.query("update account set balance = balance + $1 where id = $2", [n, n % 20]);
        outbox.send({ destination: "mail", json: message.id });
        process.send!(isStored ? "applying in a call" : "applying in a request");
      },
    },
  },
  destinations: {
    async mail(effect) {
      await pool.query("insert into mail values ($1, $2)", [effect.json(), effect.digest]);
      process.send!("sending");
      return sent();
    },
  },
});

async function answer(request: Request): Promise<Response> {
  if (request.method === "POST") return inRequest.run(true, () => billing.route("stripe").fetch(request));
  return billing.runDue({ timeLimitMs: 10_000, everyMs: 1_000 }).then(
    (report) => Response.json(report),
    () => new Response(null, { status: 500 }),
  );
}

process.once("disconnect", () => process.exit());
const server = createServer(toNodeListener(answer)).listen(0, "127.0.0.1", () =>
  process.send!((server.address() as AddressInfo).port),
);
