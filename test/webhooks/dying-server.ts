// A server that is killed between the commit and the answer.
import pg from "pg";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { defineConsumer } from "../../src/index.ts";
import { toNodeListener } from "../../src/http.ts";
import { subscribe } from "../../src/observe/events.ts";
import { recordEffect } from "../inbox/support.ts";

const { url, schema, at } = JSON.parse(process.argv[2]!) as { url: string; schema: string; at: string };
const pool = new pg.Pool({
  connectionString: url,
  options: `-c search_path=${schema},public`,
  pipeline: true,
  application_name: `${schema} ${at}`,
});
process.once("disconnect", () => process.exit());

const die = (): void => process.kill(process.pid, "SIGKILL") as unknown as void;
if (at === "committed" || at === "handled") subscribe(at, die);

const consumer = defineConsumer({
  name: "accounting",
  pool,
  schema,
  routes: {
    events: {
      format: "idempotency-key",
      webhook: { principal: () => ({ producer: "alice" }) },
      async handler(message, context) {
        await recordEffect(message, context);
        return Response.json({ pid: process.pid }, { status: 201 });
      },
    },
  },
});
const server = createServer(toNodeListener(consumer.route("events").fetch));
server.listen(0, "127.0.0.1", () => process.send!((server.address() as AddressInfo).port));
