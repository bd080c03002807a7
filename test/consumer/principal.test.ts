import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test, type TestContext } from "node:test";
import { defineConsumer, formats, ndjson, PermanentError, type MessageHandler } from "../../src/index.ts";
import { until } from "../support/wait.ts";
import { quietly, shop } from "./support.ts";

const body = '{"id":"p"}\n';
const refusal = { code: "invalid-option", message: /from its principal/ };

/** Applies one request of the tenant `a`. Returns its route, and the tenants that the handler has seen. */
async function afterRequest(t: TestContext, name: "api" | "hook") {
  const { options, closing } = await shop(t);
  const tenants: string[] = [];
  const handler: MessageHandler = ({ tenant }) => void tenants.push(tenant);
  const webhook = { principal: () => ({ tenant: "a", producer: "shop" }) };
  const routes = {
    api: { webhook, format: "idempotency-key" as const, handler },
    hook: {
      webhook: { ...webhook, keepFailed: true },
      format: formats.json({ producer: "shop", idPath: "/id" }),
      handler,
    },
  };
  const route = closing(defineConsumer({ ...options, routes })).route(name);
  const headers = { "idempotency-key": '"p"' };
  await route.fetch(new Request("http://localhost/", { method: "POST", headers, body }));
  return { route, tenants };
}

test("a message from code needs a tenant on a route for idempotency keys", async (t) => {
  const { route, tenants } = await afterRequest(t, "api");
  const copy = { producer: "shop", id: "p", payload: body };
  await assert.rejects(route.process(copy), refusal);
  await assert.rejects(route.accept(copy), refusal);
  await route.process({ ...copy, id: "q", tenant: "" });
  await route.process({ ...copy, id: "r", tenant: "b" });
  assert.deepEqual(tenants, ["a", "", "b"]);
});

test("a file needs a tenant if the route's webhooks get theirs from a principal", async (t) => {
  const { route, tenants } = await afterRequest(t, "hook");
  async function read(tenant: string | undefined): Promise<void> {
    const run = await route.run((own) =>
      ndjson({ ...own, tenant, from: Readable.from([Buffer.from(body)]) }),
    );
    await run.finished;
  }
  await assert.rejects(
    read(undefined).finally(() => assert.deepEqual(tenants, ["a"])),
    refusal,
  );
  await read("a");
  await read("");
  assert.deepEqual(tenants, ["a", ""]);
});

test("a request with an idempotency key is not applied if its handler returns an error or plain SQL", async (t) => {
  const { options, closing } = await shop(t);
  const results = [new Error("no"), { text: "update account set balance = $1", values: [1] }, "done"];
  const webhook = { principal: () => ({ tenant: "a", producer: "shop" }) };
  const api = { webhook, format: "idempotency-key" as const, handler: (): unknown => results.shift() };
  const route = closing(defineConsumer({ ...options, routes: { api } })).route("api");
  for (const isApplied of [false, false, true]) {
    const request = { method: "POST", headers: { "idempotency-key": '"p"' }, body };
    assert.equal((await route.fetch(new Request("http://localhost/", request))).ok, isApplied);
  }
});

const withTenants = formats.json({ producer: "shop", idPath: "/id", tenantFrom: { path: "/tenant" } });

const post = (json: object): Request =>
  new Request("http://localhost/", { method: "POST", body: JSON.stringify(json) });

test("a caller cannot send a message as another tenant, unless its principal has no tenant", async (t) => {
  const { options, closing, admin } = await shop(t);
  const tenants: string[] = [];
  const handler: MessageHandler = ({ tenant }) => void tenants.push(tenant);
  let caller: { tenant?: string; producer?: string } = { tenant: "a" };
  const hook = { webhook: { keepFailed: true, principal: () => caller }, format: withTenants, handler };
  const route = closing(defineConsumer({ ...options, routes: { hook } })).route("hook");

  assert.equal((await route.fetch(post({ id: "p", tenant: "b" }))).status, 403);
  assert.equal((await route.fetch(post({ tenant: "b" }))).status, 403);
  assert.equal((await route.fetch(post({ id: "p", tenant: "a" }))).status, 204);
  caller = { producer: "platform" };
  assert.equal((await route.fetch(post({ id: "p", tenant: "b" }))).status, 204);
  assert.deepEqual(tenants, ["a", "b"]);
  assert.equal(await admin.countQuarantine(), 0);
});

test("a custom format cannot take the caller's tenant away, or name another by its number", async (t) => {
  const { options, closing } = await shop(t);
  const found = [
    { id: "p", tenant: "" },
    { id: "p", tenant: 7 },
    { id: "", tenant: 7 },
  ];
  const format = formats.custom(() => ({ producer: "shop", ...found.shift()! }));
  const hook = {
    webhook: { keepFailed: true, principal: () => ({ tenant: "a" }) },
    format,
    handler: () => undefined,
  };
  const route = closing(defineConsumer({ ...options, routes: { hook } })).route("hook");
  while (found.length > 0) assert.equal((await route.fetch(post({}))).status, 403);
});

test("a request that is read only after a retry from quarantine cannot name another tenant either", async (t) => {
  const { options, closing, admin, retryAll } = await shop(t);
  const tenants: string[] = [];
  const handler: MessageHandler = ({ tenant }) => void tenants.push(tenant);
  let isKnown = false;
  const format = formats.decoded((bytes) => {
    if (!isKnown) throw new PermanentError("The schema is unknown.");
    return JSON.parse(Buffer.from(bytes).toString()) as object;
  }, withTenants);
  const hook = { webhook: { keepFailed: true, principal: () => ({ tenant: "a" }) }, format, handler };
  const consumer = closing(defineConsumer({ ...options, routes: { hook } }));
  for (const tenant of ["a", "b"])
    assert.equal((await consumer.route("hook").fetch(post({ id: "p", tenant }))).status, 202);
  isKnown = true;
  await retryAll();
  await consumer.start(quietly);
  const open = async () => (await admin.listQuarantine()).map(({ code }) => code);
  await until(async () => tenants.length > 0 && !(await open()).join().includes("malformed"));
  assert.deepEqual([tenants, await open()], [["a"], ["invalid-identity"]]);
});

test("a retried request gets the tenant of a corrected format, if its sender has none", async (t) => {
  const { options, closing, retryAll } = await shop(t);
  const tenants: string[] = [];
  const handler: MessageHandler = ({ tenant }) => void tenants.push(tenant);
  function consumerWith(path: string, timePath: string) {
    const format = formats.json({ producer: "shop", idPath: "/id", tenantFrom: { path }, timePath });
    return closing(
      defineConsumer({
        ...options,
        routes: { hook: { webhook: { keepFailed: true, verify: false }, format, handler } },
      }),
    );
  }
  const request = post({ id: "p", user: "bob", org: "acme", day: "yesterday", at: new Date() });
  assert.equal((await consumerWith("/user", "/day").route("hook").fetch(request)).status, 202);
  await retryAll();
  await consumerWith("/org", "/at").start(quietly);
  await until(() => tenants.length > 0);
  assert.deepEqual(tenants, ["acme"]);
});
