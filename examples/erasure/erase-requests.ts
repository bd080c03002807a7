// Run this program every hour. It deletes a request only after a complete erasure, so a crash loses none, and it never discards
// an unapplied message. If your handlers give ids to effects, it must know whose they are. Here, they record each receipt's id:
//   create table receipt (id text primary key, contact text not null);
import pg from "pg";
import { createAdmin, type ErasedMatching } from "transactional-inbox";
import shop from "./shop.ts";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const admin = createAdmin({ store: await shop.store() });
const decider = { by: "Shopify", why: "customers/redact" };

type Effect = Record<"destination" | "id", string>;

/** Picks the customer's effects among those that the inbox cannot tell from other customers'. */
async function effectsOf(contact: string, listed: ErasedMatching["left"]): Promise<Effect[]> {
  const ids = listed.filter(({ destination }) => destination === "email").map(({ id }) => id);
  if (ids.length === 0) return [];
  const own =
    "select 'email' as destination, id from receipt where lower(contact) = lower($1) and id = any($2)";
  return (await pool.query<Effect>(own, [contact, ids])).rows;
}

for (const { contact } of (await pool.query<{ contact: string }>("select contact from erasure")).rows) {
  const erase = (effects?: Effect[]) =>
    admin.eraseMatching("shop", { text: contact }, decider, { atMost: 1_000, effects });
  let result = await erase();
  const doubtful = result.left.filter(({ reason }) => reason === "doubtful");
  // An answer dismisses every effect that it does not name, so give none if you cannot judge them all.
  if (doubtful.length > 0 && doubtful.every(({ destination }) => destination === "email"))
    result = await erase(await effectsOf(contact, doubtful));
  // A message may have arrived between the two calls.
  const missed = await effectsOf(contact, result.dismissed);
  if (missed.length > 0)
    console.error("Erase these effects by the id of their message:", missed, result.dismissed);
  else if (result.isComplete) await pool.query("delete from erasure where contact = $1", [contact]);
  else console.warn("Not erased yet:", result.left, result.unsearched);
}
await Promise.all([pool.end(), shop.close()]);
