import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { defineConsumer, formats, sql, type Consumer, type MessageHandler } from "../../src/index.ts";
import { gate, inTime, until } from "../support/wait.ts";
import { books, message, quietly, shop } from "./support.ts";
import { resultOf } from "../support/failed-call.ts";

const format = formats.json({ producer: "shop", idPath: "/id" });
const webhook = { keepFailed: true, verify: false, keepHeaders: ["x-id"] } as const;
const post = (json: object): Request =>
  new Request("http://localhost/webhooks/payments", { method: "POST", body: JSON.stringify(json) });
const ids = (prefix: string, length: number): string[] => Array.from({ length }, (_, i) => `${prefix}${i}`);
const poolOf = (url: string, max: number) => () => new pg.Pool({ connectionString: url, max });

/** A handler that counts how many of it run at the same time. */
function counting(until: () => Promise<unknown>) {
  const seen = { running: 0, most: 0, done: 0 };
  async function handler(): Promise<void> {
    seen.most = Math.max(seen.most, ++seen.running);
    await until();
    seen.running--;
    seen.done++;
  }
  return { seen, handler };
}

for (const tenants of [[], ["a", "b", "c"]])
  test(`webhooks, calls and stored messages keep to the route's lanes together, with ${tenants.length} tenants' schemas`, async (t) => {
    const { url, options, closing } = await shop(t, tenants);
    const { seen, handler } = counting(() => sleep(20));
    const schema = ({ id }: { readonly id: string }): string => `tenant_${tenants[Number(id.slice(1)) % 3]}`;
    const consumer = closing(
      defineConsumer({
        ...options,
        ...(tenants.length > 0 && { schema }),
        pool: poolOf(url, 12),
        routes: { payments: { lanes: 2, webhook, format, handler } },
      }),
    );
    const route = consumer.route("payments");
    const service = await consumer.start(quietly);
    await Promise.all([
      ...ids("s", 9).map((id) => route.accept(message(id))),
      ...ids("w", 9).map((id) => service.fetch(post({ id }))),
      ...ids("p", 9).map((id) => route.process(message(id))),
      route.processBatch(ids("b", 9).map((id) => message(id))),
    ]);
    await until(() => seen.done === 36);
    assert.equal(seen.most, 2);
  });

test("without the option lanes, slow webhooks run on all connections of the pool", async (t) => {
  const { url, options, closing } = await shop(t);
  const { opened, open } = gate();
  const { seen, handler } = counting(() => opened);
  const routes = { payments: { webhook, format, handler } };
  const { fetch } = closing(defineConsumer({ ...options, pool: poolOf(url, 24), routes })).route("payments");
  const answers = Promise.all(ids("w", 24).map((id) => fetch(post({ id }))));
  await until(() => seen.running === 24).finally(open);
  assert.deepEqual(new Set((await answers).map(({ status }) => status)), new Set([204]));
});

test("with one lane, calls are handled in the order of their arrival", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const handler = ({ id }: { readonly id: string }) => sql`insert into booking (entry) values (${id})`;
  const route = closing(defineConsumer({ ...options, routes: { payments: { lanes: 1, handler } } })).route(
    "payments",
  );
  const all = ids("p", 12);
  await Promise.all(all.map((id, i) => route.process(message(id, i % 2 === 0 ? undefined : id))));
  assert.deepEqual(await bookings(), all);
});

test("webhooks share transactions, and each keeps its own request, response and asynchronous context", async (t) => {
  const { options, closing, pool, bookings } = await shop(t);
  const caller = new AsyncLocalStorage<string>();
  const afterwards: string[] = [];
  const consumer = defineConsumer({
    ...options,
    routes: {
      payments: {
        transactions: "shared",
        webhook,
        format,
        async handler({ id }, { tx, request, afterCommit }) {
          await sleep(1);
          if (id === "w7") return new Response(null, { status: 503 });
          await tx.query(sql`insert into booking (entry) values (${id})`);
          afterCommit(() => afterwards.push(`${id} ${caller.getStore()}`));
          return new Response(`${id} ${request?.headers.get("x-id")} ${caller.getStore()}`);
        },
      },
    },
  });
  const { fetch } = closing(consumer).route("payments");
  const send = (id: string) =>
    caller.run(id, () => fetch(new Request(post({ id }), { headers: { "x-id": id } })));
  const all = ids("w", 60);
  const good = all.filter((id) => id !== "w7");
  for (const round of ["first", "repeated"]) {
    const answers = await Promise.all(all.map(send));
    const texts = await Promise.all(answers.map(async (one) => (one.ok ? one.text() : one.status)));
    assert.deepEqual(
      texts,
      all.map((id) => (id === "w7" ? 500 : `${id} ${id} ${id}`)),
      round,
    );
  }
  assert.deepEqual((await bookings()).sort(), good.toSorted());
  assert.deepEqual(afterwards.sort(), good.map((id) => `${id} ${id}`).sort());
  const { rows } = await pool.query("select distinct xmin::text from booking");
  assert.ok(rows.length < good.length, `${rows.length} transactions`);
});

for (const key of [undefined, "same", "other"])
  for (const from of ["handler", "callback"])
    test(`a call from a ${from} does not wait for its caller's lane, with the key: ${key}`, async (t) => {
      const { options, closing, logged } = await shop(t);
      const outcomes: string[] = [];
      const inner = async (id: string): Promise<void> => {
        const route = consumer.route("payments");
        outcomes.push((await route.process(message(`${id}.1`, key))).outcome);
        outcomes.push((await route.processBatch([message(`${id}.2`, key)]))[0]!.outcome);
      };
      const consumer: Consumer = closing(
        defineConsumer({
          ...options,
          routes: {
            payments: {
              lanes: 1,
              async handler({ id }, { afterCommit }) {
                if (id.includes(".")) return;
                await sleep(1);
                if (from === "handler") await inner(id);
                else afterCommit(() => sleep(1).then(() => inner(id)));
              },
            },
          },
        }),
      );
      const route = consumer.route("payments");
      assert.equal((await route.process(message("called", key && "same"))).outcome, "applied");
      await route.accept(message("stored", key && "same"));
      await consumer.runDue({ timeLimitMs: 120_000 });
      assert.deepEqual(outcomes, ["applied", "applied", "applied", "applied"]);
      assert.deepEqual(
        logged.filter((line) => /cannot see it awaiting|took longer/.test(line)),
        [],
      );
    });

test("a call that gets no lane in time is busy, and its handler is never called", async (t) => {
  const { options, closing, pool } = await shop(t);
  const handled: string[] = [];
  const handler = async ({ id }: { readonly id: string }): Promise<void> => {
    handled.push(id);
    await sleep(100);
  };
  const routes = { payments: { lanes: 1, handlerTimeoutMs: 500, handler } };
  const route = closing(defineConsumer({ ...options, routes })).route("payments");
  const last = (await Promise.all(ids("p", 30).map((id) => route.process(message(id)).catch(resultOf)))).at(
    -1,
  )!;
  assert.deepEqual([last.outcome, last.settle], ["busy", "retry"]);
  assert.equal((await route.process(message("next"))).outcome, "applied");
  assert.ok(!handled.includes("p29"));
  const { rowCount } = await pool.query(
    "select from inbox.attempt where message_id = 'p29' and awaited is not null",
  );
  assert.equal(rowCount, 1);
});

test("a call that waits for its lane keeps its place in the line of its key, across routes", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const [slow, { opened, open }] = [gate(), gate()];
  const deposit: MessageHandler = (...given) =>
    given[0].id === "slow" ? (slow.open(), opened) : books("deposit")(...given);
  const routes = { deposits: { lanes: 1, handler: deposit }, payouts: { handler: books("payout") } };
  const consumer = closing(defineConsumer({ ...options, routes }));
  const calls = [consumer.route("deposits").process(message("slow"))];
  await slow.opened;
  calls.push(consumer.route("deposits").process(message("d", "alice")));
  calls.push(consumer.route("payouts").process(message("p", "alice")));
  await consumer.route("payouts").process(message("other", "bob"));
  open();
  await Promise.all(calls);
  assert.deepEqual(await bookings(), ["payout: other", "deposit: d", "payout: p"]);
});

for (const transactions of ["own", "shared"] as const)
  for (const outerKey of [undefined, "outer"])
    test(`a handler's call gets past its copy and its key's holder, which wait for the handler's lane: ${transactions}, ${outerKey}`, async (t) => {
      const { options, closing } = await shop(t);
      const [begun, queued] = [gate(), gate()];
      const handled: string[] = [];
      const settles: string[] = [];
      const consumer: Consumer = closing(
        defineConsumer({
          ...options,
          routes: {
            payments: {
              lanes: 1,
              transactions,
              async handler({ id }) {
                handled.push(id);
                if (id !== "outer") return;
                begun.open();
                await queued.opened;
                for (const inner of [message("copy"), message("keyed copy", "a"), message("inner", "b")])
                  settles.push((await consumer.route("payments").process(inner)).settle);
              },
            },
          },
        }),
      );
      const route = consumer.route("payments");
      const outer = route.process(message("outer", outerKey));
      await begun.opened;
      const others = [message("copy"), message("keyed copy", "a"), message("holder", "b")].map((one) =>
        route.process(one),
      );
      await route.accept(message("long enough for them to queue"));
      queued.open();
      await Promise.all([outer, ...others]);
      assert.deepEqual(settles, ["ack", "ack", "ack"]);
      assert.deepEqual(handled.sort(), ["copy", "holder", "inner", "keyed copy", "outer"]);
    });

test("a stop does not wait for a stored message whose lane a slow call has", async (t) => {
  const { options, closing } = await shop(t);
  const [begun, { opened, open }] = [gate(), gate()];
  const handled: string[] = [];
  const handler: MessageHandler = ({ id }) => (handled.push(id), begun.open(), opened);
  const routes = { payments: { lanes: 1, handlerTimeoutMs: 600_000, handler } };
  const consumer = closing(defineConsumer({ ...options, stopTimeoutMs: 10, routes }));
  const route = consumer.route("payments");
  const slow = route.process(message("slow"));
  await begun.opened;
  await route.accept(message("stored"));
  const service = await consumer.start({ ...quietly, close: () => (open(), slow) });
  await until(async () => (await service.health()).runs["payments"]?.inHand === 1);
  await inTime("the service stops", service.stop());
  assert.deepEqual(handled, ["slow"]);
});

for (const keyPath of [undefined, "/id"])
  test(`a handler's call gets a row that a neighbour in its shared transaction has locked, ${keyPath ? "with" : "without"} keys`, async (t) => {
    const { options, pool, closing } = await shop(t);
    await pool.query("create table public.stock as select 0 as count");
    const add = "update public.stock set count = count + 1";
    const consumer: Consumer = closing(
      defineConsumer({
        ...options,
        handlerTimeoutMs: 600_000,
        routes: {
          payments: {
            webhook,
            format: formats.json({ producer: "shop", idPath: "/id", keyPath }),
            transactions: "shared",
            lanes: 1,
            async handler({ id }, { tx }) {
              if (id.endsWith("9")) await consumer.route("corrections").process(message(`for ${id}`));
              await tx.query(add);
            },
          },
          corrections: { handler: (_, { tx }) => tx.query(add) },
        },
      }),
    );
    const route = consumer.route("payments");
    const answers = await inTime(
      "the answers",
      Promise.all(ids("w", 30).map((id) => route.fetch(post({ id })))),
    );
    assert.deepEqual(new Set(answers.map(({ status }) => status)), new Set([204]));
    assert.deepEqual((await pool.query("select count from public.stock")).rows, [{ count: 33 }]);
  });

test("calls that fill the pool right after the start do not end the service", async (t) => {
  const { url, options, closing } = await shop(t);
  const open = gate();
  const { seen, handler } = counting(() => open.opened);
  const consumer = closing(
    defineConsumer({
      ...options,
      pool: poolOf(url, 3),
      connectTimeoutMs: 3_000,
      routes: { payments: { handler } },
    }),
  );
  const service = await consumer.start(quietly);
  const ended = service.finished.then(() => "stopped", String);
  const calls = Promise.all(ids("p", 3).map((id) => consumer.route("payments").process(message(id))));
  await until(() => seen.running === 3);
  const state = await Promise.race([ended, sleep(4_000, "running")]);
  open.open();
  await calls;
  assert.equal((await service.health()).status === "stopping" ? await ended : state, "running");
});
