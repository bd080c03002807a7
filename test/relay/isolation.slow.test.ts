import assert from "node:assert/strict";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { again, sent } from "../../src/relay/answer.ts";
import { httpDestination } from "../../src/brokers/http/destination.ts";
import type { Destination } from "../../src/relay/destination.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, gate, networkError, startRelay, until } from "./support.ts";

const dead = (answer: () => Promise<never>): Destination => ({ deliver: answer, retry: { delayMs: 0 } });

test("of ten destinations one that hangs and one that refuses hold up none of the others, and nothing of theirs is lost", async (t) => {
  const place = await testOutbox(t, {}, { max: 24 });
  const names = Array.from({ length: 8 }, (_, i) => `there-${i}`);
  const back = gate();
  const arrived: string[] = [];
  let hangs = true;
  const living: Destination = {
    async deliver({ id }) {
      arrived.push(id);
      return sent();
    },
  };
  const relay = await startRelay(t, place, {
    ...Object.fromEntries(names.map((name) => [name, living])),
    hanging: {
      async deliver({ id }) {
        if (hangs) await back.opened;
        arrived.push(id);
        return sent();
      },
    },
    refusing: dead(() => Promise.reject(networkError("ECONNREFUSED"))),
  });
  // More for the dead ones than all that a relay has in hand of a destination.
  const ask = (destination: string, count: number, key?: string): Promise<unknown> =>
    place.commit((client) =>
      place.outbox.sendAll(
        client,
        Array.from({ length: count }, (_, i) =>
          effect(`${destination}-${i}`, {
            destination,
            ...(key === undefined ? {} : { key: `${key}${i % 7}` }),
          }),
        ),
      ),
    );
  await Promise.all([ask("hanging", 2_000, "k"), ask("refusing", 2_000)]);
  await until(() => relay.health()["refusing"]!.state === "paused" && relay.health()["hanging"]!.inHand > 0);
  for (const name of names) await ask(name, 50, "k");
  await until(() => arrived.length >= 400);
  assert.equal(new Set(arrived).size, 400);
  assert.ok(arrived.every((id) => id.startsWith("there-")));
  assert.ok(relay.health()["hanging"]!.inHand <= 64);
  const { rows } = await place.pool.query<{ attempts: number; n: number }>(
    "select attempts, count(*)::int as n from waiting where queue = '>refusing' group by attempts",
  );
  // Whatever it refused while it was away counts against none.
  assert.deepEqual(rows, [{ attempts: 0, n: 2_000 }]);
  hangs = false;
  back.open();
  await until(() => arrived.length >= 2_400);
});

test("a destination that is away for days uses up no effect's attempts; what has a time limit is given up when that is over", async (t) => {
  const place = await testOutbox(t);
  let away = true;
  let calls = 0;
  const arrived: string[] = [];
  await place.commit(async (client) => {
    await place.outbox.send(client, effect("lasting", { key: "a" }));
    await place.outbox.send(client, effect("limited", { key: "a", lifetimeMs: 60_000 }));
    await place.outbox.send(client, effect("behind", { key: "a" }));
  });
  const there: Destination = {
    retry: { delayMs: 0, maxAttempts: 2 },
    async deliver({ id }) {
      calls++;
      if (away) return again(new Error("It is away."), { fault: "destination" });
      arrived.push(id);
      return sent();
    },
  };
  const relay = await startRelay(t, place, { there }, { limits: { pauseAfter: 1_000_000 } });
  await until(
    async () => (await place.attempts()).filter((line) => line === "lasting: failed").length,
    (failed) => failed > 20,
  );
  await place.pool.query("update waiting set expires_at = clock_timestamp() where message_id = 'limited'");
  // The relay may have taken the effect before this change. It gives it back after the next failure.
  const callsBefore = calls;
  await until(() => calls > callsBefore + 1);
  away = false;
  await until(() => arrived.includes("behind"));
  assert.deepEqual(arrived, ["lasting", "behind"]);
  await until(place.waiting, (waiting) => waiting.length === 0);
  assert.ok((await place.attempts()).includes("limited: expired"));
  await relay.stop();
});

/** A customer's server. */
async function customer(t: Scope, answer: (response: ServerResponse) => void) {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    request.resume().on("end", () => {
      asked.push(String(request.headers["ce-id"]));
      answer(response);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestEnd(t, () => {
    server.closeAllConnections();
    server.close();
  });
  return { asked, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/` };
}

const badCustomers: readonly [what: string, answer: (response: ServerResponse) => void, keys: number][] = [
  ["asks for a pause of a day", (response) => response.writeHead(503, { "retry-after": "86400" }).end(), 0],
  ["never answers", () => undefined, 0],
  ["never answers, with all effects under one key", () => undefined, 1],
  ["never answers, with many keys", () => undefined, 50],
  ["fails whatever it is sent", (response) => response.writeHead(500).end(), 0],
];

for (const [what, answer, keys] of badCustomers) {
  test(`a customer that ${what} does not stop the deliveries to the others`, async (t) => {
    const place = await testOutbox(t);
    const good = await customer(t, (response) => response.end());
    const bad = await customer(t, answer);
    const relay = await startRelay(t, place, {
      customers: httpDestination({
        url: ({ headers }) => (headers["customer"] === "bad" ? bad.url : good.url),
        allowPrivateAddresses: true,
        timeoutMs: 2_000,
      }),
    });
    const ask = (who: string, count: number): Promise<unknown> =>
      place.commit((client) =>
        place.outbox.sendAll(
          client,
          Array.from({ length: count }, (_, i) => {
            const key = who === "bad" && keys > 0 ? `${i % keys}` : undefined;
            return effect(`${who}-${i}`, { destination: "customers", headers: { customer: who }, key });
          }),
        ),
      );
    await ask("bad", 2_000);
    await until(() => bad.asked.length > 0);
    await ask("good", 100);
    await until(() => good.asked.length === 100);
    assert.ok(bad.asked.length < 50, `The bad one was asked ${bad.asked.length} times.`);
    await until(() => relay.health()["customers"]!.sent === 100);
    const tried = await place.pool.query<{ n: number }>(
      "select count(distinct digest)::int as n from attempt where outcome <> 'sent'",
    );
    // An effect that was put off has not been tried.
    assert.ok(tried.rows[0]!.n <= bad.asked.length);
    const late = "select from waiting where due_at > clock_timestamp() + interval '5 minutes'";
    assert.equal((await place.pool.query(late)).rowCount, 0);
  });
}

test("however many hosts hang, others still get half of the calls", async (t) => {
  const place = await testOutbox(t);
  const arrived: string[] = [];
  let hanging = 0;
  let mostHanging = 0;
  await startRelay(t, place, {
    there: {
      ...{
        concurrency: 16,
        timeoutMs: 2_000,
        recipientOf: ({ id, tenant }) => (tenant === "bad" ? id : tenant),
      },
      async deliver({ id, tenant }, { signal }) {
        if (tenant === "bad") {
          mostHanging = Math.max(mostHanging, ++hanging);
          await new Promise((resolve) => signal.addEventListener("abort", resolve));
          hanging--;
        } else arrived.push(id);
        return sent();
      },
    },
  });
  const ask = (tenant: string, count: number): Promise<unknown> =>
    place.commit((client) =>
      place.outbox.sendAll(
        client,
        Array.from({ length: count }, (_, i) => effect(`${tenant}-${i}`, { tenant })),
      ),
    );
  await ask("bad", 500);
  await until(() => hanging > 0);
  await ask("good", 20);
  await until(() => arrived.length === 20);
  assert.ok(mostHanging <= 8, `${mostHanging} calls hung at once.`);
});

test("a destination with many recipients goes on after effects whose payload key is missing", async (t) => {
  let id = "lost";
  const place = await testOutbox(t, {
    payloadKeys: {
      current: () => ({ id, key: Buffer.alloc(32, 1) }),
      byId: (name) => (name === "lost" ? undefined : Buffer.alloc(32, 1)),
    },
  });
  const there: Destination = {
    ...{ retry: { delayMs: 60_000 }, recipientOf: () => "one" },
    deliver: () => Promise.resolve(sent()),
  };
  const relay = await startRelay(t, place, { there }, { limits: { pauseAfter: 1 } });
  await place.commit((client) => place.outbox.send(client, effect("unreadable")));
  await until(place.attempts, (attempts) => attempts.length === 1);
  id = "here";
  await place.commit((client) => place.outbox.sendAll(client, [effect("1"), effect("2"), effect("3")]));
  await until(place.waiting, (waiting) => waiting.length === 1);
  assert.equal(relay.health()["there"]!.sent, 3);
});

test("each customer that fails is logged at once, and so is its recovery", async (t) => {
  const place = await testOutbox(t);
  const { logger, logged } = keepLog();
  let away = true;
  const answer = (response: ServerResponse): void => void response.writeHead(away ? 503 : 200).end();
  const urls = [(await customer(t, answer)).url, (await customer(t, answer)).url];
  await startRelay(
    t,
    place,
    {
      customers: httpDestination({
        url: ({ headers }) => headers["url"]!,
        allowPrivateAddresses: true,
        retry: { delayMs: 1 },
      }),
    },
    { logger },
  );
  await place.commit((client) =>
    place.outbox.sendAll(
      client,
      urls.flatMap((url) =>
        Array.from({ length: 20 }, (_, i) =>
          effect(`${url}${i}`, { destination: "customers", headers: { url } }),
        ),
      ),
    ),
  );
  const isLogged = (before: string, after: string): boolean =>
    urls.every((url) =>
      logged.some(
        (line) =>
          line.startsWith(`warn: ${before}"customers" ("${new URL(url).origin}`) && line.includes(after),
      ),
    );
  await until(() => isLogged("The relay backs off from ", ") for "));
  away = false;
  await until(() => isLogged("", "answers again."));
});

test("effects that have only waited for a busy recipient are due after the relay's stop", async (t) => {
  const place = await testOutbox(t);
  const { opened, open } = gate();
  const effects = Array.from({ length: 40 }, (_, n) => effect(`${n}`));
  await place.commit((client) => place.outbox.sendAll(client, effects));
  const relay = await startRelay(t, place, {
    there: { recipientOf: () => "acme", deliver: async () => (await opened, sent()) },
  });
  const putOff = async () =>
    (await place.pool.query("select from waiting where due_at = put_off_until")).rowCount!;
  await until(async () => (await putOff()) >= 30);
  const stopped = relay.stop();
  open();
  await stopped;
  assert.deepEqual([(await place.waiting()).length, await putOff()], [39, 0]);
});
