// Applies payments from an SQS queue. SQS delivers some messages twice, and every message again if the function dies.
import pg from "pg";
import { defineConsumer, formats, sql } from "transactional-inbox";
import { sqsLambda } from "transactional-inbox/sqs";
import { z } from "zod";

const accounting = defineConsumer({
  name: "accounting",
  // Lambda keeps the process for many calls. Each process handles one call at a time, and needs few connections.
  pool: (url) => new pg.Pool({ connectionString: url, max: 2 }),
  routes: {
    payments: {
      format: formats.sqs({ idPath: "/paymentId", producer: "payments", keyPath: "/account" }),
      validate: z.object({ account: z.string(), amount: z.int() }),
      handler: ({ data }) =>
        sql`update account set balance = balance + ${data.amount} where id = ${data.account}`.expecting(1),
    },
  },
});

export default accounting;
// The mapping in template.yaml has ReportBatchItemFailures, so SQS delivers only the failed messages again.
export const handler = sqsLambda(accounting.route("payments"), { reportBatchItemFailures: true });
