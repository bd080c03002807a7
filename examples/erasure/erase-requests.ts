// Run this program every hour. It deletes a request only after a complete erasure, so a crash loses none, and it never discards
// an unapplied message.
import pg from "pg";
import { createAdmin } from "transactional-inbox";
import shop from "./shop.ts";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const admin = createAdmin({ store: await shop.store() });
const decider = { by: "Shopify", why: "customers/redact" };

for (const { contact } of (await pool.query<{ contact: string }>("select contact from erasure")).rows) {
  const result = await admin.eraseMatching("shop", { text: contact }, decider, { atMost: 1_000 });
  if (result.isComplete) await pool.query("delete from erasure where contact = $1", [contact]);
  else console.warn("Not erased yet:", result.left, result.unsearched);
}
await Promise.all([pool.end(), shop.close()]);
