import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { defineConsumer } from "../../../src/index.ts";
import { shop } from "../../consumer/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { gate, until } from "../../support/wait.ts";
import { message, testInbox } from "../support.ts";

test("a replica whose handlers hang gives back what it has not begun, and each key keeps its order", async (t) => {
  const { inbox, inboxWith } = await testInbox(t, { lanes: 2, handlerTimeoutMs: 600_000 });
  const keys = 12;
  await inbox.accept(
    Array.from({ length: 10 * keys }, (_, n) => message(`${n}`, { key: `key ${n % keys}` })),
  );
  const applied: number[] = [];
  const hang = gate();
  let hanging = 0;
  const sick = inbox.work(async ({ id }, { afterCommit }) => {
    // Quick messages make it take many at once.
    if (applied.length >= 20) await (hanging++, hang.opened);
    afterCommit(() => applied.push(Number(id)));
  });
  onTestEnd(t, async () => (hang.open(), void (await sick.stop())));
  await until(() => hanging === 2);
  const healthy = inboxWith({}).work(({ id }, { afterCommit }) =>
    afterCommit(() => applied.push(Number(id))),
  );
  onTestEnd(t, async () => void (await healthy.stop()));

  // A hanging message holds its own key, and a key that shares its slot.
  const keysDone = () => applied.filter((n) => n >= 9 * keys).length;
  await until(() => keysDone() >= keys - 4);
  hang.open();
  await until(() => applied.length === 10 * keys);
  for (let key = 0; key < keys; key++) {
    const own = applied.filter((n) => n % keys === key);
    assert.deepEqual(
      own,
      own.toSorted((a, b) => a - b),
    );
  }
});

test("a replica whose handlers hang gives back new messages while an older one waits to get its lane back", async (t) => {
  const { inbox, inboxWith } = await testInbox(t, { lanes: 2, handlerTimeoutMs: 600_000 });
  const other = inboxWith({ handlerTimeoutMs: 600_000 });
  const [keyHeld, keyFreed, hang] = [gate(), gate(), gate()];
  let hanging = 0;
  const sick = inbox.work(({ id }) => (id.startsWith("hang") ? (hanging++, hang.opened) : undefined));
  onTestEnd(t, async () => (keyFreed.open(), hang.open(), void (await sick.stop())));
  const holding = other.process(message("holder", { key: "busy" }), () => (keyHeld.open(), keyFreed.opened));
  await keyHeld.opened;
  await inbox.accept([message("waiter", { key: "busy" })]);
  // It has left its lane by now, and waits for the key.
  await sleep(2_500);
  for (const count of [1, 2]) {
    await inbox.accept([message(`hang${count}`, { key: `hang${count}` })]);
    await until(() => hanging === count);
  }
  keyFreed.open();
  await holding;
  await sleep(1_000);
  await inbox.accept(Array.from({ length: 6 }, (_, n) => message(`n${n}`, { key: `n${n}` })));
  await sleep(1_500);

  let applied = 0;
  const healthy = other.work(({ id }, { afterCommit }) => afterCommit(() => id.startsWith("n") && applied++));
  onTestEnd(t, async () => void (await healthy.stop()));
  await until(() => applied === 6);
});

test("a worker that has given back its messages goes on, even if it cannot look for a long time after its lanes have moved", async (t) => {
  const { inbox, pool } = await testInbox(t, { lanes: 2, handlerTimeoutMs: 600_000 });
  await inbox.accept(Array.from({ length: 40 }, (_, n) => message(`${n}`, { key: `key ${n}` })));
  const hang = gate();
  let applied = 0;
  const worker = inbox.work(async (_, { afterCommit }) => {
    await hang.opened;
    afterCommit(() => applied++);
  });
  onTestEnd(t, async () => (hang.open(), void (await worker.stop())));
  await sleep(6_000);
  // The application's pages take every connection, before and after the lanes end.
  const pages = Array.from({ length: 30 }, () => pool.query("select pg_sleep(7)"));
  await sleep(1_500);
  hang.open();
  await Promise.all(pages);
  await until(() => applied === 40);
});

test("a worker that has given back its messages takes them again when the pool has room, although a handler still runs", async (t) => {
  const place = await shop(t);
  const [long, others] = [gate(), gate()];
  const begun: string[] = [];
  const other = { handler: ({ id }: { id: string }) => (begun.push(id), others.opened) };
  const own = {
    handler: ({ id }: { id: string }) => (begun.push(id), id === "long" ? long.opened : undefined),
  };
  const consumer = place.closing(
    defineConsumer({
      ...place.options,
      pool: () => new pg.Pool({ connectionString: place.url, max: 10 }),
      handlerTimeoutMs: 600_000,
      routes: { own, b: other, c: other, d: other },
    }),
  );
  const accept = (route: "own" | "b" | "c" | "d", id: string) =>
    consumer.route(route).accept({ producer: "shop", id, key: id, json: {} });
  try {
    await consumer.start({ port: false, signals: false });
    await accept("own", "long");
    await until(() => begun.length === 1);
    // Routes that begin together take two lanes each, and leave room. One after the other, they fill the pool.
    for (const [route, running] of [
      ["b", 5],
      ["c", 8],
      ["d", 9],
    ] as const) {
      for (let n = 0; n < 5; n++) await accept(route, `${route}${n}`);
      await until(() => begun.length >= running);
    }
    await accept("own", "short");
    await sleep(7_000);
    assert.ok(!begun.includes("short"));
    others.open();
    await until(() => begun.includes("short"));
  } finally {
    for (const { open } of [long, others]) open();
  }
});
