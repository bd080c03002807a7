// A complete consumer with an inbox. Three processes run this program, and each may be killed at any moment.
import pg from "pg";
// In a project of your own: from "transactional-inbox".
import { defineConsumer, formats, sql, type Received } from "../../src/index.ts";
import { brokerSource } from "./broker-source.ts";
import type { Payment } from "./payments.ts";
import { tellOutcomes } from "./tell-outcomes.ts";

// Reads the id from a CloudEvent. A delivery that cannot be read goes to quarantine.
function read(format: formats.Format, body: string): Received {
  const [item] = format.read({ body });
  if (item?.kind !== "message") throw new Error("Every delivery of this queue holds one event.");
  return item.received;
}

const accounting = defineConsumer({
  // Part of every id's key: if you change it, old messages are new again.
  name: "accounting",
  pool: (url) => new pg.Pool({ connectionString: url, max: 5 }),
  // Processes are killed on purpose here: blame no message for that, and take over sooner. Keep the defaults in production.
  maxCrashes: 1_000,
  workerLeaseMs: 2_000,
  routes: {
    payments: {
      source: ({ identity: format }) => ({ ...brokerSource((body) => read(format, body)), format }),
      format: formats.cloudevents(),
      transactions: "auto",
      // The statement runs in the transaction that also stores the payment's id. The handler does not have to think about duplicates.
      handler(message) {
        const { account, cents } = message.json() as Payment;
        return sql`update account set balance = balance + ${cents} where id = ${account}`.expecting(1);
      },
    },
  },
});

tellOutcomes(); // for the figures of the demo only

// Acknowledges each message after its commit. If this process is killed before, the broker delivers the message again, and
// the next consumer finds out whether it was committed.
const service = await accounting.start({ port: false });
await service.finished;
