// The relay of the orders service: sends the effects that are in its outbox. Run as many of these as you like.
import { connect } from "amqplib";
import pg from "pg";
// In a project of your own: from "transactional-inbox" and "transactional-inbox/relay".
import { postgres } from "transactional-inbox";
import { createRelay, inboxDestination, rabbitmqDestination } from "transactional-inbox/relay";

const pool = new pg.Pool({ connectionString: process.env["ORDERS_URL"], max: 5 });
const ledgerPool = new pg.Pool({ connectionString: process.env["LEDGER_URL"], max: 5 });

const amqpUrl = process.env["AMQP_URL"];
const relay = createRelay({
  store: postgres(pool),
  destinations: {
    ledger: amqpUrl
      ? // An effect counts as sent when the broker has confirmed it.
        rabbitmqDestination({ client: () => connect(amqpUrl), queue: process.env["QUEUE"]! })
      : // Without a broker, the relay writes straight into the ledger's inbox.
        inboxDestination({ store: postgres(ledgerPool), consumer: "ledger", route: "orders" }),
  },
  // How soon another relay takes over from a killed one. Keep the default of 10 s in production.
  workerLeaseMs: 2_000,
  // Normally an effect is refused if its relay has died several times while sending it. Here relays are killed on purpose.
  maxCrashes: 1_000,
});
process.once("SIGTERM", () => void relay.stop().then(() => Promise.all([pool.end(), ledgerPool.end()])));
await relay.start();
