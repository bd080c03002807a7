// A consumer whose relay sends to another inbox. It kills itself in the batch that reaches a given number of effects.
import pg from "pg";
import { defineConsumer, postgres } from "../../../src/index.ts";
import { inboxDestination, type Destination } from "../../../src/relay.ts";

const [url, receiverUrl, point, afterEffects] = process.argv.slice(2);
const die = (): void => void process.kill(process.pid, "SIGKILL");

function via(): Destination {
  const store = postgres(new pg.Pool({ connectionString: receiverUrl }));
  const inbox = inboxDestination({ store, consumer: "partner", route: "shipments", maxBatch: 200 });
  let left = Number(afterEffects);
  return {
    ...inbox,
    async deliverBatch(effects, context) {
      left -= effects.length;
      const isLast = left <= 0;
      if (isLast && point === "taken") die();
      const answers = await inbox.deliverBatch!(effects, context);
      if (isLast && point === "stored") die();
      // By then, the relay is likely to be recording the answers.
      if (isLast && point === "answered") setTimeout(die, 10);
      return answers;
    },
  };
}

process.once("disconnect", () => process.exit());
await defineConsumer({
  name: "shop",
  pool: new pg.Pool({ connectionString: url }),
  logger: { debug() {}, info() {}, warn() {}, error: console.error },
  workerLeaseMs: 1_000,
  routes: { orders: { handler: () => undefined } },
  destinations: { partner: { history: "90d", via } },
}).start({ port: false });
