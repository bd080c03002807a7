import pg from "pg";
import { postgres } from "../../../src/index.ts";
import { usualPace } from "../../../src/inbox/maintenance/effort.ts";
import { TestRoute } from "../../support/route.ts";

// A process that works for a consumer: DATABASE_URL, and the schema as its argument.

const [schema = ""] = process.argv.slice(2);
const pool = new pg.Pool({
  connectionString: process.env["DATABASE_URL"],
  max: 2,
  application_name: `cleanup ${process.pid}`,
});
pool.on("error", () => undefined);
const cleanup = { ...usualPace, everyMs: 100, leaseMs: 500, skewMs: 0, partMs: 5, busyPercent: 20 };
const store = postgres(pool, { schema });
const inbox = new TestRoute({ store, consumer: "accounting", retention: "1d", limits: { cleanup } });
const work = inbox.work(() => undefined);
process.stdout.write("started\n");
await work.finished;
