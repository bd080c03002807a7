import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { z } from "zod";
import { unsentLines } from "../../src/cli/output/replay-output.ts";
import { createAdmin, defineConsumer, sent, type MessageHandler } from "../../src/index.ts";
import { replay } from "../../src/replay.ts";
import { requestedEffects } from "../../src/testing/requested-effects.ts";
import { payloadKeys } from "../history/sending.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { message, quietly, shop } from "./support.ts";

const mail = (id: string, to = "ann") => ({ destination: "email", id, json: { to } }) as const;
const email = { validate: z.object({ to: z.string() }), history: "30d", deliver: () => sent() };
const destinations = { email };
const patiently = { timeLimitMs: 120_000 };

async function committed<Result>(
  pool: pg.Pool,
  work: (tx: pg.PoolClient) => Promise<Result>,
): Promise<Result> {
  const tx = await pool.connect();
  try {
    await tx.query("begin");
    return await work(tx);
  } finally {
    await tx.query("commit");
    tx.release();
  }
}

const count = async (pool: pg.Pool, rows: string) => (await pool.query(`select from ${rows}`)).rowCount;

test("a consumer's outbox has its keys, producer, checks and history, and needs no second connection", async (t) => {
  const { url, options, closing } = await shop(t);
  const pool = new pg.Pool({ connectionString: url, max: 1 });
  onTestEnd(t, () => pool.end());
  const orm = () => pool.query("select").then(() => pool);
  const api = closing(
    defineConsumer({ ...options, pool, orm, payloadKeys, outbox: { producer: "web" }, destinations }),
  );
  const { outbox } = api;
  await committed(pool, async (tx) => {
    assert.deepEqual(await outbox.send(tx, mail("a")), { id: "a", fresh: true });
    assert.equal(pool.listenerCount("error"), 1);
    const all = await outbox.sendAll(tx, [mail("a"), mail("b"), mail("b")]);
    assert.deepEqual(
      all.map(({ fresh }) => fresh),
      [false, true, false],
    );
    const invalid = { code: "invalid-effect" };
    // @ts-expect-error -- not a destination
    await assert.rejects(outbox.send(tx, { ...mail("c"), destination: "emial" }), invalid);
    // @ts-expect-error -- not a destination
    await assert.rejects(outbox.cancel(tx, { id: "a", destination: "emial" }), invalid);
    // @ts-expect-error -- not its body
    await assert.rejects(outbox.replace(tx, { ...mail("a"), json: { to: 1 } }), invalid);
    await assert.rejects(outbox.send(tx, { ...mail("c"), delayMs: 2, lifetimeMs: 1 }), invalid);
    await assert.rejects(outbox.send(tx, mail("a", "bob")), { code: "effect-conflict" });
    await assert.rejects(outbox.send(pool as unknown, mail("c")), { code: "not-a-transaction" });
    assert.equal(await outbox.replace(tx, mail("a", "bob")), "replaced");
    assert.equal(await outbox.cancel(tx, mail("b")), "cancelled");
  });
  assert.equal(
    await count(
      pool,
      "inbox.waiting where message_id = 'a' and producer = 'web' and payload_key_id = 'first'",
    ),
    1,
  );
  const service = await api.start(quietly);
  const admin = createAdmin({ store: await api.store() });
  const { rows } = await until(
    () => admin.listHistory({ destination: "email" }),
    (page) => page.rows.length === 2,
  );
  assert.deepEqual(
    rows.map(({ outcome }) => outcome),
    ["sent", "cancelled"],
  );
  assert.equal((await service.health()).status, "ok");
});

for (const way of ["start", "runDue"] as const)
  test(`without routes, ${way} deletes each tenant's old effects and history, and heeds retention`, async (t) => {
    const { pool, options, closing } = await shop(t, ["7", "8", "x"]);
    const api = closing(
      defineConsumer({
        ...options,
        schema: ({ tenant }) => `tenant_${tenant}`,
        schemas: "tenant_7,tenant_8",
        retention: "90d",
        destinations,
      }),
    );
    await committed(pool, async (tx) => {
      for (const tenant of ["", "9", "x"])
        await assert.rejects(api.outbox.send(tx, { ...mail("a"), tenant }), /belongs in the schema/);
      const old = ["7", "8"].map((tenant) => ({ ...mail("a"), tenant }));
      await api.outbox.sendAll(tx, old);
      for (const effect of old) assert.equal(await api.outbox.cancel(tx, effect), "cancelled");
      for (const [schema, days] of Object.entries({ tenant_7: 60, tenant_8: 100 }))
        await tx.query(`
          update ${schema}.effect set requested_at = now() - interval '${days} days';
          update ${schema}.attempt set at = now() - interval '${days} days';
          update ${schema}.inbox_history set handled_at = now() - interval '${days} days'`);
      await api.outbox.send(tx, { ...mail("new"), tenant: "8" });
    });
    await (way === "start" ? api.start(quietly) : api.runDue(patiently));
    const tables = [
      "tenant_7.effect",
      "tenant_7.inbox_history",
      "tenant_8.effect",
      "tenant_8.inbox_history",
      "tenant_8.waiting",
    ];
    await until(
      () => Promise.all(tables.map((table) => count(pool, table))),
      (counts) => counts.join() === "1,0,1,1,0",
    );
  });

test("an effect is explained by the digest that its destination has seen", async (t) => {
  const { pool, options, closing } = await shop(t);
  const digests: string[] = [];
  const deliver = ({ digest }: { digest: string }) => (digests.push(digest), sent());
  const api = closing(defineConsumer({ ...options, destinations: { email: { ...email, deliver } } }));
  await committed(pool, (tx) => api.outbox.send(tx, mail("a")));
  await api.runDue(patiently);
  const found = await createAdmin({ store: await api.store() }).explain({ id: digests[0]! });
  assert.deepEqual(
    found.map(({ destination, id }) => [destination, id]),
    [["email", "a"]],
  );
});

test("it shares its ids with the consumer's handlers and its former name, and not with a tenant", async (t) => {
  const { pool, store, options, closing } = await shop(t);
  const handler: MessageHandler = (_, { outbox }) => void outbox.send(mail("a"));
  const old = closing(defineConsumer({ ...options, routes: { orders: { handler } }, destinations }));
  await committed(pool, (tx) => old.outbox.send(tx, mail("a")));
  for (const tenant of ["", "7"]) await old.route("orders").process({ ...message("m"), tenant });
  assert.deepEqual(
    (await requestedEffects(store)).map(({ tenant }) => tenant),
    ["", "7"],
  );
  const { outbox } = defineConsumer({ ...options, name: "store", formerConsumer: "shop", destinations });
  await committed(pool, async (tx) => {
    assert.equal((await outbox.send(tx, mail("a"))).fresh, false);
    assert.equal(await outbox.cancel(tx, mail("a")), "cancelled");
  });
});

test("a replay counts the effects that it does not send, through either outbox", async (t) => {
  const { options, closing } = await shop(t);
  const api = defineConsumer({ ...options, destinations });
  let round = 0;
  const handler: MessageHandler = async ({ id }, { tx, outbox }) => {
    outbox.send(mail(`receipt/${id}`));
    await api.outbox.send(tx, mail(`thanks/${id}`));
    outbox.send(mail(`${round}/${id}`));
    await outbox.replace(mail(`${round}/${id}`, "bob"));
  };
  const consumer = closing(
    defineConsumer({ ...options, routes: { orders: { history: "30d", handler } }, destinations }),
  );
  for (const id of ["1", "2"]) await consumer.route("orders").process(message(id));
  async function correct(effects: "send" | "drop") {
    const policy = { kind: "compensate", of: "shop", migration: `m${++round}`, effects } as const;
    const { counts } = await replay({
      consumer,
      route: "orders",
      source: { history: true },
      policy,
      allowSameHandler: true,
      by: "ann",
      why: "lost",
    }).finished;
    return unsentLines(counts)[0];
  }
  assert.equal(
    await correct("send"),
    "4 effects were not sent, because their ids had been requested before.",
  );
  assert.equal(await correct("drop"), "8 effects were not sent, because of --effects drop.");
});
