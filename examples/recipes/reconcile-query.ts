// Compares the payments that a producer's table lists with those that were applied. See docs/operations/reconcile.md.
// `$1` and `$2` are the start and the end of the time span.
import pg from "pg";
import { reconcile, sentQuery } from "transactional-inbox";
import consumer from "../nestjs/consumer.ts"; // your consumer's module

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });

const report = await reconcile({
  store: await consumer.store(),
  consumer: "accounting",
  sent: sentQuery(
    pool,
    `select no as id, 'payments' as producer, body as payload, sent_at as time
       from payment_sent where sent_at >= $1 and sent_at < $2`,
  ),
  since: new Date("2026-11-01T00:00:00Z"),
  onDifference: ({ kind, id }) => console.log(kind, id),
});
console.log(report.sent, report.applied, report.differences.missing);
