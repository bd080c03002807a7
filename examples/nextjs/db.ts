import { drizzle } from "drizzle-orm/node-postgres";
import { bigint, pgTable, text } from "drizzle-orm/pg-core";
import pg from "pg";
import { joined } from "transactional-inbox/joined";

export const account = pgTable("account", {
  id: text().primaryKey(),
  balance: bigint({ mode: "number" }).notNull(),
});

// In a handler, this client uses the message's transaction. Everywhere else, it works as before.
export const db = joined(drizzle(new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 5 })));
