import { connect } from "amqplib";
import { createTransport } from "nodemailer";
import pg from "pg";
import { startService } from "transactional-inbox";
import { rabbitmq } from "transactional-inbox/rabbitmq";
import { createRelay } from "transactional-inbox/relay";
import { billing } from "./billing.ts";
import { orders } from "./handlers.ts";

const { env } = process;
const pool = new pg.Pool({ connectionString: env.DATABASE_URL });
const { store, inbox, stripe, bank } = billing(pool, { stripe: env.STRIPE_SECRET!, bank: env.BANK_SECRET! });
const queue = rabbitmq({ client: () => connect(env.AMQP_URL!), queue: env.QUEUE!, producer: "shop" });
const mailer = createTransport(env.SMTP_URL!);
const relay = createRelay({
  store,
  destinations: {
    // The message id is the same on every attempt, so that a second copy can be recognized.
    email: (effect) =>
      mailer.sendMail({
        ...effect.json(),
        from: "shop@example.com",
        messageId: `<${effect.digest}@example.com>`,
      }),
  },
});

const service = await startService({
  port: Number(env.PORT ?? 8080),
  receivers: { "/webhooks/stripe": stripe, "/webhooks/bank": bank },
  runs: { orders: () => inbox.run(queue, orders) },
  relays: [relay],
  close: () => pool.end(),
});
await service.finished;
