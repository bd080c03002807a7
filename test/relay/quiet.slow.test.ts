import assert from "node:assert/strict";
import { test } from "node:test";
import { defineConsumer, sent } from "../../src/index.ts";
import { relayLimits } from "../../src/relay/limits.ts";
import { PollPace } from "../../src/relay/poll-pace.ts";
import type { Connection } from "../../src/store/connection.ts";
import { onRequest } from "../../src/store/effects/requests.ts";
import { message, shop } from "../consumer/support.ts";
import { testOutbox } from "../outbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { inTime } from "../support/wait.ts";
import { effect, startRelay, until } from "./support.ts";

const hourMs = 3_600_000;

const transactionOf = async (connection: Connection): Promise<string> =>
  (await connection.rows<{ id: string }>("select pg_current_xact_id()::text as id"))[0]!.id;

test("a quiet relay writes its heartbeat and its reports in one transaction, and still finds the effect of another process", async (t) => {
  const outbox = await testOutbox(t);
  const arrived: string[] = [];
  const deliver = ({ id }: { readonly id: string }) => (arrived.push(id), sent());
  await startRelay(t, outbox, { there: deliver, elsewhere: deliver });
  const versions = async () =>
    (await outbox.pool.query<{ id: string }>("select xmin::text as id from worker")).rows.map(({ id }) => id);
  await until(versions, (ids) => ids.length === 3 && new Set(ids).size === 1);

  await outbox.pool.query(
    `insert into waiting (position, queue, slot, digest, tenant, producer, message_id, headers)
     values (nextval('position'), '>there', 0, gen_random_uuid(), '', 'orders', 'from outside', '{}')`,
  );
  await until(() => arrived.length > 0);
  await outbox.commit((tx) => outbox.outbox.send(tx, effect("from here")));
  await until(() => arrived.length > 1);
  assert.deepEqual(arrived, ["from outside", "from here"]);
});

test("a quiet relay goes on with its heartbeat while its look waits for a locked table", async (t) => {
  const outbox = await testOutbox(t);
  await startRelay(t, outbox, { there: () => sent() });
  const leaseSql = "select lease_until::text as until from worker where report is null";
  const lease = async () => (await outbox.pool.query<{ until: string }>(leaseSql)).rows[0]!.until;
  const seen = new Set<string>();
  const beats = (count: number) => until(async () => seen.add(await lease()).size >= count);
  await beats(3);
  await outbox.commit(async (tx) => {
    await tx.query("lock table waiting");
    await beats(6);
  });
  assert.equal(seen.size, 6);
});

test("work that waits for a look shares its transaction, and a stir ends the wait for that look", async (t) => {
  const { store } = await testOutbox(t);
  const pace = new PollPace(store, { ...relayLimits, quietPollMs: hourMs });
  const resting = pace.rest(performance.now() + hourMs);
  const riders = [pace.inTransaction(transactionOf), pace.inTransaction(transactionOf)];
  const look = await pace.carry(transactionOf);
  assert.deepEqual(await Promise.all(riders), [look, look]);

  const failing = pace.inTransaction((connection) => connection.rows("select 1 / 0"));
  await pace.carry(transactionOf);
  await assert.rejects(failing, { code: "22012" });

  const last = pace.inTransaction(transactionOf);
  pace.stop();
  await inTime("the end of the rest", Promise.all([resting, last]));
});

test("the relays of a process hear of the effects that its handlers request", async (t) => {
  const { options, closing } = await shop(t);
  const heard = new Set<string>();
  onTestEnd(
    t,
    onRequest((schema, destination) => void heard.add(`${schema} ${destination}`)),
  );
  const consumer = closing(
    defineConsumer({
      ...options,
      routes: {
        orders: {
          handler(_, { outbox }) {
            outbox.send({ destination: "mail", json: 0 });
            for (let json = 0; json < 20; json++) outbox.send({ destination: "bundled", json });
          },
        },
      },
      destinations: { mail: () => sent(), bundled: () => sent() },
    }),
  );
  await consumer.route("orders").process(message("1"));
  assert.deepEqual([...heard].sort(), ["inbox bundled", "inbox mail"]);
});
