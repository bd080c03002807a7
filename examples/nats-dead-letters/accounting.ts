// Stands for your own consumer. The route's source is left out here.
import pg from "pg";
import { defineConsumer, formats, sql } from "transactional-inbox";
import { z } from "zod";

export default defineConsumer({
  name: "accounting",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    payments: {
      format: formats.nats({ producer: "shop" }),
      validate: z.object({ account: z.string(), amount: z.int() }),
      handler: ({ data }) =>
        sql`update account set balance = balance + ${data.amount} where id = ${data.account}`.expecting(1),
    },
  },
});
