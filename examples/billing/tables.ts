import { integer, pgTable, text } from "drizzle-orm/pg-core";

export const invoice = pgTable("invoice", {
  id: text().primaryKey(),
  email: text().notNull(),
  cents: integer().notNull(),
  paid: integer().notNull().default(0),
});
