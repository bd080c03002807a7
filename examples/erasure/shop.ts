// Records each of Shopify's requests to erase a customer, for erase-requests.ts. It needs this table:
//   create table erasure (contact text primary key);
import pg from "pg";
import { byType, defineConsumer, sql, type Message } from "transactional-inbox";
import { shopify } from "transactional-inbox/senders";

function noteRequest(message: Message) {
  const { customer } = message.json() as { customer: { email?: string; phone?: string } };
  const contacts = [customer.email, customer.phone].filter((one): one is string => Boolean(one));
  return contacts.map((contact) => sql`insert into erasure values (${contact}) on conflict do nothing`);
}

export default defineConsumer({
  name: "shop",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    shopify: {
      webhook: shopify({ secret: process.env.SHOPIFY_SECRET! }),
      history: "30d",
      handler: byType({ "customers/redact": noteRequest }, { others: "ignore" }),
    },
  },
});
