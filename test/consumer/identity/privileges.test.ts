import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test, type TestContext } from "node:test";
import pg from "pg";
import { defineConsumer, formats, type InboxError } from "../../../src/index.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { books, message, quietly, shop } from "../support.ts";

/** A role with the grants of docs/deploying.md, except for these privileges on `route_identity`. */
async function roleWithout(t: TestContext, privileges: string) {
  const place = await shop(t);
  const { pool, url, options, closing } = place;
  // Roles belong to the server, and other tests share it.
  const role = `App_${randomBytes(6).toString("hex")}`;
  await pool.query(`create role "${role}"; grant usage on schema inbox to "${role}";
    grant select, insert, update, delete on all tables in schema inbox, public to "${role}";
    grant usage, select, update on all sequences in schema inbox, public to "${role}";
    revoke ${privileges} on inbox.route_identity from "${role}"`);
  onTestEnd(t, async () => void (await pool.query(`drop owned by "${role}"; drop role "${role}"`)));
  const open = (producer = "shop") =>
    closing(
      defineConsumer({
        ...options,
        pool: () => new pg.Pool({ connectionString: url, options: `-c role=${role}`, max: 2 }),
        routes: { pay: { format: formats.json({ producer, idPath: "/id" }), handler: books("pay") } },
      }),
    );
  return { ...place, role, open };
}

for (const privileges of ["select", "insert", "update"])
  test(`a role without ${privileges} on route_identity is refused, with the grant that lets it start`, async (t) => {
    const { open, pool, role, bookings } = await roleWithout(t, privileges);
    const grant = `grant select, insert, update on "inbox".route_identity to "${role}";`;
    const isRefusal = ({ code, message }: InboxError) => code === "rights-missing" && message.endsWith(grant);
    await assert.rejects(open().start(quietly), isRefusal);
    const waiting = open().route("pay");
    await assert.rejects(waiting.process(message("1")), ({ cause }: Error) => isRefusal(cause as InboxError));

    await pool.query(grant);
    await waiting.process(message("1"));
    assert.deepEqual(await bookings(), ["pay: 1"]);
    await assert.rejects(open("checkout").start(quietly), { code: "identity-changed" });
  });

test("a caller's transaction records nothing, so its role only has to read route_identity", async (t) => {
  const { open, pool, role } = await roleWithout(t, "insert, update");
  const tx = await pool.connect();
  try {
    await tx.query(`begin; set local role "${role}"`);
    const { outcome } = await open()
      .route("pay")
      .processInTransaction(tx, message("1"), () => 1);
    assert.equal(outcome, "applied");
  } finally {
    tx.release(true);
  }
});
