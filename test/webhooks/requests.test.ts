// A caller that acts on the answer gets a 2xx only for what has committed.
import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { z } from "zod";
import {
  byType,
  defineConsumer,
  formats,
  idempotent,
  ignored,
  PermanentError,
  quarantine,
  versions,
  type ConsumerDefinition,
  type Message,
  type MessageHandler,
  type RouteDefinition,
} from "../../src/index.ts";
import { by, fail, senders, vendorShop } from "./kept-support.ts";

const format = formats.json({ producer: "vendor", idPath: "/id", keyPath: "/key", typePath: "/type" });
const hook = (webhook = {}) => ({
  format,
  webhook: { verify: false as const, keepFailed: false, ...webhook },
});
const api = (principal = (): object => ({ tenant: "a", producer: "ann" })) =>
  ({ format: "idempotency-key", webhook: { principal } }) as const;
const byVersion = versions({
  entity: () => "e",
  version: (one) => (one.json() as { version: number }).version,
});

/** A shop whose route `a` takes requests. Each has its id in the body and as its key. */
async function requests(
  t: TestContext,
  route: Partial<RouteDefinition>,
  more: Partial<ConsumerDefinition> = {},
) {
  const place = await vendorShop(t, route, more);
  const { consumer, start, runDue } = place.replica();
  const own = consumer.route("a" as never);
  function send(id: string, json = {}, key = `"${id}"`): Promise<Response> {
    const body = JSON.stringify({ id, key: "k", ...json });
    return own.fetch(
      new Request("http://localhost/", { method: "POST", body, headers: { "idempotency-key": key } }),
    );
  }
  const status = async (...given: Parameters<typeof send>) => (await send(...given)).status;
  const kept = async () => (await place.waiting()).length + (await place.admin.countQuarantine());
  return { ...place, own, start, runDue, send, status, kept };
}

const kinds = {
  "an Idempotency-Key": api(),
  "keepFailed: false and idempotent()": { ...hook(), protect: idempotent() },
  "keepFailed: false and versions()": { ...hook({ ignoredStatus: 409 }), protect: byVersion },
};

for (const [name, route] of Object.entries(kinds))
  test(`with ${name}, no failure is stored, and the same request works afterwards`, async (t) => {
    const { state, status, kept, start, bookings } = await requests(t, route);
    await start();
    const troubles = [
      ...Array.from({ length: 7 }, () => [fail, 500] as const),
      [() => quarantine("no"), 422],
      [() => Promise.reject(new PermanentError("no")), 422],
    ] as const;
    for (const [trouble, expected] of troubles) {
      state.trouble = trouble;
      assert.equal(await status("1", { version: 1 }), expected);
    }
    state.trouble = undefined;
    assert.deepEqual([await status("1", { version: 1 }), await kept(), await bookings()], [204, 0, ["a1"]]);
  });

test("with many schemas, a request of a tenant without a schema is not stored", async (t) => {
  let tenant = "nobody";
  const schema = (one: { tenant: string }) => `tenant_${one.tenant}`;
  const { status, pool } = await requests(
    t,
    api(() => ({ tenant })),
    { schema },
  );
  for (let i = 0; i < 7; i++) assert.equal(await status("1"), 500);
  tenant = "not a name!";
  assert.notEqual(Math.floor((await status("1")) / 100), 2);
  assert.equal(
    (await pool.query("select from inbox.waiting union all select from inbox.quarantine")).rowCount,
    0,
  );
});

const Payout = z.object({
  cents: z.int(),
  to: z.array(
    z.string().refine((to) => to === "ok", { error: ({ input }) => `"${String(input)}" is unknown` }),
  ),
});

for (const [name, route] of Object.entries({
  "an Idempotency-Key": { ...api(), validate: Payout },
  byType: {
    ...hook(),
    handler: byType({ pay: { validate: Payout, handler() {} } }, { others: "quarantine" }),
  },
}))
  test(`with ${name}, an invalid body gets 422 with the issues, and raises no alarm`, async (t) => {
    const { send, status, kept, start, logged } = await requests(t, route);
    const service = await start();
    const invalid = { type: "pay", cents: "50.00", to: ["DE89 3704"] };
    const response = await send("1", invalid);
    assert.deepEqual(
      [response.status, response.headers.get("content-type")],
      [422, "application/problem+json"],
    );
    assert.deepEqual(((await response.json()) as { issues: unknown }).issues, [
      { path: ["cents"], message: "Invalid input: expected number, received string" },
      { path: ["to", 0], message: "*** is unknown" },
    ]);
    for (let i = 2; i < 30; i++) assert.equal(await status(`${i}`, invalid), 422);
    assert.deepEqual([(await service.health()).status, await kept()], ["ok", 0]);
    assert.doesNotMatch(logged.join("\n"), /is failing/);
    assert.equal(await status("1", { type: "pay", cents: 5, to: [] }), 204);
  });

test("an issue does not quote a value that the schema has changed before its check", async (t) => {
  const issues = [{ message: 'Received "ann.secret@x"', path: ["to"], input: "ann.secret@x" }];
  const validate = { "~standard": { version: 1, vendor: "test", validate: () => ({ issues }) } } as const;
  const { send, logged } = await requests(t, { ...api(), validate });
  const answer = await (await send("1", { to: "Ann.Secret@x" })).text();
  assert.match(answer, /Received/);
  assert.doesNotMatch(answer + logged.join(), /secret@x/i);
});

test("issues in a subclass of Array get 422, and say of what was received only its type", async (t) => {
  class List<Item> extends Array<Item> {
    toJSON(): never {
      throw new TypeError("Only the schema's own items can be written.");
    }
  }
  const texts = [
    ['Invalid email: Received "a"b\\\nsecret"', "Invalid email: Received ***"],
    ["Expected >5 but received 3", "Expected >5 but received ***"],
    ["Expected a code, received secret", "Expected a code, received ***"],
    ['must be valid (was {"pw":"secret (was null)"})', "must be valid (was ***)"],
    ["must be a string (was a number)", "must be a string (was a number)"],
    ["Expected string but received Object", "Expected string but received Object"],
    ["The order must be received before 17:00", "The order must be received before 17:00"],
  ] as const;
  const issues = List.from(texts, ([message]) => ({ message, path: List.from(["to"]) }));
  const validate = { "~standard": { version: 1, vendor: "test", validate: () => ({ issues }) } } as const;
  const { send, logged } = await requests(t, { ...api(), validate });
  const response = await send("1", { to: "x" });
  assert.equal(response.status, 422);
  assert.deepEqual(
    ((await response.json()) as { issues: unknown }).issues,
    texts.map(([, message]) => ({ path: ["to"], message })),
  );
  assert.doesNotMatch(logged.join(), /secret/);
});

test("a request that is in quarantine gets 409, and after a retry the response that was committed", async (t) => {
  const { own, state, status, retryAll, runDue, admin } = await requests(t, api());
  state.trouble = () => quarantine("no");
  for (const id of ["1", "2"])
    await own.process({ tenant: "a", producer: "ann", id, json: { id, key: "k" } });
  assert.equal(await status("1"), 409);
  const discarded = (await admin.listQuarantine()).find(({ messageId }) => messageId === "2")!;
  await admin.decide("discard", discarded.id, by);
  state.trouble = () => new Response(null, { status: 402 });
  await retryAll();
  await runDue();
  state.trouble = undefined;
  assert.deepEqual([await status("1"), await status("2")], [402, 409]);
});

test("a key is the same with and without quotes", async (t) => {
  const { send, status, bookings } = await requests(t, api());
  assert.equal(await status("1", {}, String.raw`"order 1\\a"`), 204);
  const repeat = await send("1", {}, String.raw`order 1\a`);
  assert.equal(repeat.headers.get("idempotent-replayed"), "true");
  assert.deepEqual(await bookings(), [String.raw`aorder 1\a`]);
});

test("a principal may leave out the producer, but not give an undefined one", async (t) => {
  let caller: object = {};
  const { status, bookings, logged } = await requests(
    t,
    api(() => caller),
  );
  for (const [found, expected] of [
    [{ tenant: "a", producer: undefined }, 401],
    [{ tenant: 7, producer: null }, 401],
    [{ tenant: "a", user_id: "ann" }, 401],
    [{ tenant: "" }, 401],
    [{ tenant: "a" }, 204],
    [{ tenant: "a" }, 204],
    [{ tenant: 7 }, 204],
    [{ tenant: 7, producer: 8 }, 204],
  ] as const) {
    caller = found;
    assert.equal(await status("1"), expected, JSON.stringify(found));
  }
  assert.equal((await bookings()).length, 3);
  assert.match(logged.join("\n"), /returned no producer/);
});

const skipping = {
  ignore: { ignore: ({ type }: Message) => type === "other" },
  byType: { handler: byType({ pay() {} }, { others: "ignore" }) },
  versions: { protect: byVersion },
};

for (const [name, part] of Object.entries(skipping)) {
  test(`with ${name}, a hook must state the answer to what it skips`, async (t) => {
    const define = (route: object) => () =>
      defineConsumer({ name: "shop", pool: fail, routes: { bank: { handler: fail, ...part, ...route } } });
    assert.throws(define(hook()), {
      code: "invalid-option",
      message: /routes\.bank: [^]*ignoredStatus: 422,/,
    });
    define(hook({ keepFailed: true }))();
    const { status } = await requests(t, { ...hook({ ignoredStatus: 409 }), ...part });
    const [wanted, skipped] = [
      { type: "pay", version: 2 },
      { type: "other", version: 1 },
    ];
    assert.deepEqual(
      [
        await status("1", wanted),
        await status("2", skipped),
        await status("2", skipped),
        await status("1", wanted),
      ],
      [204, 409, 409, 204],
    );
  });

  test(`with ${name}, a preset's skipped event keeps its 2xx`, async (t) => {
    const { status } = await requests(t, {
      webhook: senders.repeats({ secret: "s", keepFailed: false }),
      ...part,
    });
    assert.equal(await status("1", { type: "pay", version: 2 }), 204);
    assert.equal(await status("2", { type: "other", version: 1 }), 204);
  });
}

test("with versions(), another request with the applied version is not a repeat", async (t) => {
  const { status, bookings } = await requests(t, { ...hook({ ignoredStatus: 409 }), protect: byVersion });
  const version = 1;
  assert.deepEqual(
    [await status("1", { version }), await status("2", { version }), await status("1", { version, more: 1 })],
    [204, 409, 409],
  );
  assert.deepEqual([await status("3", { version: 2 }), await status("1", { version })], [204, 204]);
  assert.deepEqual(await bookings(), ["a1", "a3"]);
});

test("a request that is ignored in a way that the start cannot see gets 422", async (t) => {
  const list = formats.custom(({ body }) => {
    const { ids } = JSON.parse(Buffer.from(body!).toString()) as { ids: string[] };
    return ids.map((id) => ({ producer: "vendor", id, payload: "{}" }));
  });
  for (const route of [api(), { ...hook(), format: list }]) {
    const { state, status, logged } = await requests(t, route);
    state.trouble = (id) => (id === "1" ? ignored("not ours") : undefined);
    for (const ids of [["1"], ["2", "1"], []]) assert.equal(await status("1", { ids }), 422);
    assert.match(logged.join("\n"), /add ignoredStatus/);
    state.trouble = undefined;
    assert.equal(await status("1", { ids: ["1"] }), 204);
  }
});

const redirecting =
  (text: string, { isThrown = false } = {}): MessageHandler =>
  async (_, { tx }) => {
    await tx.query(text);
    const response = Response.redirect("http://localhost/thanks", 303);
    if (isThrown) throw response;
    return response;
  };
const write = "insert into booking (entry) values ('paid')";

for (const [name, webhookWith] of Object.entries({
  "keepFailed: false": (more: object) => hook(more),
  "keepFailed: true": (more: object) => hook({ keepFailed: true, ...more }),
  "a preset": (more: object) => ({ webhook: senders["sends once"]({ secret: "s", ...more }) }),
}))
  test(`with ${name}, a redirect after a write commits or becomes a 500`, async (t) => {
    for (const [redirectsCommit, handler, expected, booked] of [
      [false, redirecting(write), 500, []],
      [false, redirecting("select from booking"), 303, []],
      [true, redirecting(write), 303, ["paid"]],
      [true, redirecting(write, { isThrown: true }), 500, []],
    ] as const) {
      const { status, bookings, logged } = await requests(t, {
        ...webhookWith({ redirectsCommit }),
        handler,
      });
      assert.deepEqual(
        [await status("1"), await status("1"), await bookings()],
        [expected, expected, booked],
      );
      assert.equal(logged.join().includes("redirectsCommit: true"), expected === 500);
    }
  });

for (const protect of [idempotent(), byVersion])
  test(`with ${protect.kind}(), a 403 stays a 403 if an earlier delivery is in quarantine`, async (t) => {
    for (const route of [{}, hook({ keepFailed: true })]) {
      const { state, status, admin } = await requests(t, { ...route, protect });
      state.trouble = () => quarantine("no");
      assert.deepEqual([await status("1", { version: 1 }), await admin.countQuarantine()], [202, 1]);
      state.trouble = () => new Response(null, { status: 403 });
      assert.equal(await status("1", { version: 1 }), 403);
      state.trouble = fail;
      assert.equal(await status("1", { version: 1 }), 403);
    }
  });
