import assert from "node:assert/strict";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { Webhook } from "standardwebhooks";
import { httpDestination, type HttpDestinationOptions } from "../../../src/brokers/http/destination.ts";
import { doctor, PermanentError } from "../../../src/index.ts";
import { isAgain, isRefused, type Answer } from "../../../src/relay/answer.ts";
import { effectOf, type Effect } from "../../../src/relay/effect.ts";
import { runHere } from "../../cli/in-process.ts";
import { testOutbox } from "../../outbox/support.ts";
import { effect, networkError, startRelay, taken, until } from "../../relay/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { exampleDatabase, examplesOf, runExample } from "../../support/run-example.ts";

const secretOf = (tenant: string): string => `whsec_${Buffer.alloc(24, tenant).toString("base64")}`;
const never = () => new Promise<string>(() => undefined);

/** Answers 503 under `/down`, and otherwise with a charge. */
async function receiver(t: TestContext) {
  const seen: Record<string, string>[] = [];
  const server = createServer(({ url, headers }, response) => {
    if (url !== "/down") seen.push({ ...(headers as Record<string, string>), path: url! });
    response.writeHead(url === "/down" ? 503 : 200).end('{"id":"ch_1"}');
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestEnd(t, () => server.close().closeAllConnections());
  return { seen, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

function send(options: HttpDestinationOptions, tenant = "acme"): Promise<Answer> {
  const destination = httpDestination({ allowPrivateAddresses: true, ...options });
  return destination.deliver!(effectOf("there", taken({ tenant })), new AbortController());
}

test("each customer has its own URL and secret, and requests have a User-Agent", async (t) => {
  const { url, seen } = await receiver(t);
  const options: HttpDestinationOptions = {
    url: async ({ tenant }) => `${url}/${tenant}`,
    secret: async ({ tenant }) => secretOf(tenant),
  };
  await send(options, "acme");
  await send({ ...options, headers: { "User-Agent": "shop" } }, "bolt");
  assert.deepEqual(
    seen.map((one) => `${one["path"]} ${one["user-agent"]}`),
    ["/acme transactional-inbox", "/bolt shop"],
  );
  for (const one of seen) new Webhook(secretOf(one["path"]!.slice(1))).verify("{}", one);
  assert.throws(() => new Webhook(secretOf("acme")).verify("{}", seen[1]!));
});

test("a lookup that fails, finds nothing or finds a private address makes no request", async (t) => {
  const { url, seen } = await receiver(t);
  for (const option of ["url", "secret"]) {
    for (const find of [
      never,
      () => Promise.reject(networkError("ECONNRESET")),
      () => assert.fail("no row"),
    ]) {
      const answer = await send({ url, timeoutMs: 20, [option]: find });
      assert.ok(isAgain(answer) && !answer.ambiguous);
    }
    for (const find of [
      async () => undefined,
      async () => [],
      () => Promise.reject(new PermanentError("gone")),
    ])
      assert.ok(isRefused(await send({ url, [option]: find })));
  }
  for (const found of [url, url.replace("127.0.0.1", "localhost")]) {
    const answer = await send({ url: async () => found, allowPrivateAddresses: false });
    assert.ok(isRefused(answer));
    assert.match(String(answer.error), /private address/);
  }
  assert.deepEqual(seen, []);
});

test("an async url is not called for each effect's recipient, and warns once of effects without a tenant", (t) => {
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  const url = t.mock.fn(() => Promise.reject(new Error("no row")));
  const { recipientOf } = httpDestination({ url });
  for (const tenant of ["acme", "bolt", "", ""])
    assert.equal(recipientOf!(effectOf("there", taken({ tenant }))), tenant);
  assert.deepEqual([url.mock.callCount(), warn.mock.callCount()], [1, 1]);
});

test("customers that are down hold up no other, and doctor and status name them until they are back", async (t) => {
  const { url, seen } = await receiver(t);
  const place = await testOutbox(t);
  const down = new Map([
    ["acme", async () => `${url}/down`],
    ["hangs", never],
    ["throws", () => Promise.reject(networkError("ECONNRESET"))],
  ]);
  const find = async ({ tenant }: Effect) => down.get(tenant)?.() ?? url;
  await startRelay(t, place, {
    there: httpDestination({ url: find, allowPrivateAddresses: true, timeoutMs: 2_000 }),
  });
  const effects = [...down.keys(), "bolt"].flatMap((tenant) =>
    [..."123456"].map((id) => effect(id, { tenant })),
  );
  await place.commit((tx) => place.outbox.sendAll(tx, effects));
  await until(() => seen.length >= 6);
  const findings = async () =>
    (await doctor(place.store, { stuckAfterMs: 500 })).filter(({ problem }) => problem.includes('"there"'));
  const [finding, general] = await until(
    findings,
    (all) => all.length === 2 && all[0]!.about.length === 3 && all[1]!.problem.includes("Only recipients"),
  );
  assert.equal(general!.code, "keeps-failing");
  assert.equal(finding!.code, "recipient-down");
  assert.deepEqual(
    finding!.about.toSorted(),
    [...down.keys()].map((tenant) => `the tenant "${tenant}" of "there"`),
  );
  await place.pool.query("update attempt set at = at - interval '10 minutes'");
  const { stdout, stderr } = await runHere(["status", "--schema", place.schema], {
    env: { DATABASE_URL: place.url },
  });
  assert.match(stdout + stderr, /Recipients are down: .*"acme".*lifetimeMs/s);
  down.clear();
  await until(findings, ({ length }) => length === 0);
});

test("a quiet destination is blamed only if it has sent nothing since its recipient went down", async (t) => {
  const { url } = await receiver(t);
  const place = await testOutbox(t);
  await startRelay(t, place, {
    there: httpDestination({ url: () => `${url}/down`, allowPrivateAddresses: true }),
  });
  const codes = async () =>
    (await doctor(place.store))
      .flatMap(({ code, problem }) => (problem.includes('"there"') ? code : []))
      .join();
  await place.commit((tx) => place.outbox.send(tx, effect("1", { tenant: "acme" })));
  await until(
    async () => (await place.pool.query("update attempt set at = at - interval '10 minutes'")).rowCount,
  );
  await until(codes, (text) => text === "destination-paused,recipient-down");
  await place.pool.query(
    "insert into worker (id, queue, lease_until, report) values (gen_random_uuid(), '>there', now() + interval '30 seconds', $1)",
    [{ lastSentMs: 120_000 }],
  );
  assert.equal(await codes(), "recipient-down,keeps-failing");
});

test("a bad effect of a recipient that accepts others is not blamed on the recipient", async (t) => {
  const { url } = await receiver(t);
  const place = await testOutbox(t);
  await startRelay(t, place, {
    there: httpDestination({ url: ({ id }) => `${url}/${id}`, allowPrivateAddresses: true }),
  });
  const problems = async () =>
    (await doctor(place.store, { stuckAfterMs: 0 })).map(({ problem }) => problem).join();
  await place.commit((tx) => place.outbox.send(tx, effect("down")));
  await until(problems, (text) => text.includes('a recipient of "there" (1 failed effect, such as "down"'));
  await place.commit((tx) => place.outbox.send(tx, effect("good")));
  await until(problems, (text) => text.includes("Attempts keep failing") && !text.includes("recipient"));
});

test("the recipe of docs/advanced/destinations.md turns off an endpoint that is gone", async (t) => {
  let requests = 0;
  const server = createServer((_, response) => void (requests++, response.writeHead(410).end()));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestEnd(t, () => server.close().closeAllConnections());
  const database = await exampleDatabase(t);
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await database.pool.query(
    `create table endpoint as select 'acme' as tenant, '${url}' as url, '${secretOf("acme")}' as secret, true as is_on`,
  );
  const recipe = examplesOf("docs/advanced/destinations.md").find((text) => text.includes("turnOff"))!;
  const rest = `
    import pg from "pg";
    import { defineConsumer } from "transactional-inbox";
    const shop = defineConsumer({ name: "shop", pool: (url) => new pg.Pool({ connectionString: url }), destinations: { webhooks } });
    await shop.start({ port: false, signals: false });
    const tx = new pg.Client(process.env.DATABASE_URL);
    await tx.connect();
    for (const id of ["a", "b"]) {
      await tx.query("begin");
      await shop.outbox.send(tx, { destination: "webhooks", tenant: "acme", id, json: {} });
      await tx.query("commit");
      const ended = "select from endpoint, ${database.schema}.inbox_history where not is_on and message_id = $1";
      while ((await tx.query(ended, [id])).rowCount === 0) await new Promise((resolve) => setTimeout(resolve, 20));
    }
    await Promise.all([tx.end(), shop.close()]);`;
  await runExample(
    t,
    database,
    "gone",
    recipe.replace("webhookDestination({", "$& allowPrivateAddresses: true,") + rest,
    {},
  );
  assert.equal(requests, 1);
});
