// Books payments from a RabbitMQ queue with Prisma. RabbitMQ delivers some messages twice, and each one is booked once.
import { PrismaPg } from "@prisma/adapter-pg";
import { connect } from "amqplib";
import pg from "pg";
import { defineConsumer, formats } from "transactional-inbox";
import { rabbitmq } from "transactional-inbox/rabbitmq";
import { z } from "zod";
import { PrismaClient } from "./generated/client.ts";

const accounting = defineConsumer({
  name: "accounting",
  pool: (url) => new pg.Pool({ connectionString: url }),
  orm: (pool) => new PrismaClient({ adapter: new PrismaPg(pool) }),
  routes: {
    payments: {
      source: (route) =>
        rabbitmq({
          ...route,
          client: () => connect(process.env.AMQP_URL!),
          queue: process.env.QUEUE!,
        }),
      format: formats.rabbitmq({ producer: "payments", keyPath: "/account" }),
      validate: z.object({ account: z.string(), cents: z.int() }),
      async handler({ data: { account, cents } }, { db }) {
        // Throws if there is no such account. The payment is tried again, and then goes to quarantine.
        await db.account.update({ where: { id: account }, data: { cents: { increment: cents } } });
      },
    },
  },
});

// SIGTERM stops it in good order.
const service = await accounting.start();
await service.finished;
