// A service whose handler kills its process for the webhook `poison`. It prints its port.
import pg from "pg";
import { defineConsumer, formats, sql } from "../../src/index.ts";

const consumer = defineConsumer({
  name: "shop",
  pool: () => new pg.Pool({ connectionString: process.argv[2] }),
  workerLeaseMs: Number(process.argv[3]),
  logger: { debug() {}, info() {}, warn() {}, error() {} },
  routes: {
    hook: {
      webhook: { verify: false, keepFailed: true },
      format: formats.json({ producer: "vendor", idPath: "/id", keyPath: "/id" }),
      handler({ id }) {
        if (id === "poison") process.kill(process.pid, "SIGKILL");
        if (id === "refused") return new Response(null, { status: 403 });
        return id === "answered" ? new Response("thanks") : sql`insert into booking (entry) values (${id})`;
      },
    },
  },
});
process.send!((await consumer.start({ port: 0, host: "127.0.0.1" })).port);
