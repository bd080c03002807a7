import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { z } from "zod";
import { inboxConsole } from "../../src/console.ts";
import {
  createAdmin,
  defineConsumer,
  formats,
  quarantine,
  refused,
  sent,
  type Consumer,
  type ConsumerDefinition,
  type Store,
} from "../../src/index.ts";
import { testDesk } from "../cli/desk.ts";
import { runHere } from "../cli/in-process.ts";
import { ownModule } from "../cli/own-module.ts";
import { ann, entryId, put } from "../operate/quarantine/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";

const due = { timeLimitMs: 60_000 };
const why = ["--why", "a test"];

async function place(t: TestContext) {
  const desk = await testDesk(t);
  const declare = (options: Pick<ConsumerDefinition, "name" | "routes"> & Partial<ConsumerDefinition>) => {
    const consumer = defineConsumer({
      pool: desk.pool,
      schema: desk.schema,
      logger: keepLog().logger,
      ...options,
    } as never) as Consumer;
    onTestEnd(t, () => consumer.close());
    return consumer;
  };
  return { ...desk, declare };
}

function pagesOf(given: { readonly store: Store } | { readonly consumer: Consumer }) {
  const answer = inboxConsole({ ...given, who: () => ({ name: "ann", may: "decide" }) });
  const ask = (path: string, init?: RequestInit) => answer(new Request(`http://localhost${path}`, init));
  return {
    get: async (path: string) => (await ask(path)).text(),
    post: async (path: string, form: Record<string, string>) => {
      const headers = { "sec-fetch-site": "same-origin" };
      return (await ask(path, { method: "POST", headers, body: new URLSearchParams(form) })).status;
    },
  };
}

test("only the consumer that owns a payload, a header or a response shows it, and the rest works without it", async (t) => {
  const desk = await place(t);
  const { inbox, declare, admin, store, file } = desk;
  const body = { json: { note: "PRIVATE" }, headers: { "x-note": "PRIVATE" } };
  const owner = declare({
    name: "accounting",
    routes: {
      payments: {
        history: "30d",
        handler({ id }, { outbox }) {
          if (id === "bad") return quarantine("no account");
          for (const name of ["sent", "refused", "later"])
            outbox.send({
              destination: "bank",
              id: name,
              ...body,
              ...(name === "later" && { delayMs: 1e7 }),
            });
        },
      },
    },
    destinations: {
      bank: {
        history: "30d",
        deliver: ({ id }) =>
          id === "sent" ? sent(body.json) : refused('HTTP 422: {"error":"no such bank","note":"PRIVATE"}'),
      },
    },
  });
  for (const id of ["good", "bad"]) await owner.route("payments").process({ producer: "shop", id, ...body });
  await owner.runDue(due);
  await owner.route("payments").accept({ producer: "shop", id: "waits", ...body });
  const [bad, effect] = [await entryId(store, "bad"), await entryId(store, "refused")];

  const [own, other] = [ownModule(desk), ownModule(desk, { name: "payroll" })];
  const showing = [
    ["waiting"],
    ...["good", "waits", "sent", "later"].map((id) => ["explain", id]),
    ...[bad, effect].map((id) => ["quarantine", "show", id]),
    ["quarantine", "list"],
  ];
  for (const words of [...showing, ...showing.map((one) => [...one, "--json"])]) {
    assert.match((await inbox(...words, ...own)).stdout, /PRIV/, words.join(" "));
    for (const module of [[], other]) {
      const { code, stdout, stderr } = await inbox(...words, ...module);
      assert.equal(code, 0, stderr);
      assert.doesNotMatch(stdout + stderr, /PRIV/, words.join(" "));
    }
  }
  assert.match((await inbox("quarantine", "list", "--json")).stdout, /no such bank/);
  assert.match((await inbox("waiting", "--text", "private")).stdout, /waits/);
  assert.match((await inbox("history", "list", "--text", "private")).stdout, /good/);

  const fixed = ["--payload", file("fixed.json", "{}"), ...why];
  for (const [words, codes] of [
    [
      ["show", bad, "--payload"],
      [2, 2],
    ],
    [
      ["show", effect, "--payload"],
      [2, 2],
    ],
    [
      ["list", "--bodies"],
      [2, 3],
    ],
    [
      ["repair", bad, ...fixed],
      [2, 1],
    ],
    [
      ["repair", effect, ...fixed],
      [2, 1],
    ],
  ] as const)
    for (const [at, module] of [[], other].entries()) {
      const { code, stdout } = await inbox("quarantine", ...words, ...module);
      assert.deepEqual([code, stdout], [codes[at], ""], words.join(" "));
    }

  const stranger = declare({ name: "payroll", routes: { salaries: { handler() {} } } });
  const paths = [
    `/entry/${bad}`,
    `/entry/${effect}`,
    "/waiting?consumer=accounting",
    "/waiting?destination=bank",
    "/message?consumer=accounting&producer=shop&id=good",
    "/message?destination=bank&producer=accounting&id=sent",
  ];
  for (const path of paths) assert.match(await pagesOf({ consumer: owner }).get(path), /PRIVATE/, path);
  for (const given of [{ store }, { consumer: stranger }, { store: await stranger.store() }]) {
    const { get, post } = pagesOf(given);
    for (const path of paths) assert.doesNotMatch(await get(path), /PRIVATE|<textarea|name="id"/, path);
    assert.equal(await post(`/entry/${bad}`, { do: "retry", why: "a test", payload: "{}" }), 409);
  }
  const strangers = createAdmin({ store: await stranger.store() });
  assert.doesNotMatch(JSON.stringify(await strangers.show(bad)), /PRIVATE/);
  assert.deepEqual(await strangers.find("private"), []);
  await assert.rejects(strangers.repair(bad, { payload: "{}" }, ann), /belongs to "accounting"/);
  assert.match(JSON.stringify(await admin.show(bad)), /PRIVATE/);

  assert.equal((await inbox("quarantine", "retry", bad, ...why)).code, 0);
  assert.equal(await pagesOf({ store }).post(`/entry/${effect}`, { do: "discard", why: "a test" }), 303);
});

test("a consumer shows the payloads of its former name and its corrections, and a repair without a route asks for the key", async (t) => {
  const { declare, store } = await place(t);
  const consumer = declare({
    name: "books",
    formerConsumer: "accounting",
    routes: { payments: { handler() {} } },
  });
  const admin = createAdmin({ store: await consumer.store() });
  for (const name of ["accounting", "books#rounding"]) {
    await put(store, name, { consumer: name, key: "ann", payload: '{"account":"ann"}' });
    const id = await entryId(store, name);
    assert.equal((await admin.show(id))?.body?.payload.kind, "text");
    await assert.rejects(admin.repair(id, { payload: '{"account":"bob"}' }, ann), /with --key/);
    await admin.repair(id, { payload: '{"account":"bob"}', key: "bob" }, ann);
  }
});

test("swapped lines keep their own hidden values, the key is read again, and old placeholders do not fit a later entry", async (t) => {
  const { declare } = await place(t);
  const got: unknown[] = [];
  const consumer = declare({
    name: "accounting",
    redact: ["/lines/*/iban"],
    routes: {
      payments: {
        format: formats.json({ producer: "shop", idPath: "/id", keyPath: "/account" }),
        handler: (message) => (got.push([message.key, message.json(), message.headers]), quarantine("no")),
      },
    },
  });
  const lines = [
    { iban: "DE-ANN", cents: 1 },
    { iban: "DE-BOB", cents: 2 },
  ];
  const headers = { authorization: "Bearer 7" };
  const json = { id: "p", account: "a", lines };
  await consumer.route("payments").process({ producer: "shop", id: "p", key: "a", json, headers });
  const admin = createAdmin({ store: await consumer.store() });
  const shown = (await admin.show("1"))!.body!;
  const edited = JSON.parse((shown.payload as { text: string }).text) as typeof json;
  const swapped = (all: typeof lines) =>
    all.toReversed().map((line) => ({ ...line, cents: line.cents * 10 }));
  const payload = JSON.stringify({ ...edited, account: "b", lines: swapped(edited.lines) });
  const { diff } = await admin.previewRepair("1", { payload });
  assert.match(diff, /"\/lines\/0\/iban" gets the hidden value of "\/lines\/1\/iban"/);
  await admin.repair("1", { payload, headers: { ...shown.headers, trace: "t" } }, ann);
  await consumer.runDue(due);
  assert.deepEqual(got[1], [
    "b",
    { id: "p", account: "b", lines: swapped(lines) },
    { ...headers, trace: "t" },
  ]);
  await assert.rejects(admin.repair("2", { payload }, ann), /name no hidden value of this entry/);
  assert.match(JSON.stringify(await admin.show("2")), /\*\*\*2:\/lines\/0\/iban/);
});

test("an encrypted entry can be shown and decided about without its consumer", async (t) => {
  const { declare, store } = await place(t);
  const key = { id: "first", key: Buffer.alloc(32, 7) };
  const consumer = declare({
    name: "accounting",
    payloadKeys: { current: () => key, byId: () => key },
    routes: { payments: { handler: () => quarantine("no") } },
  });
  await consumer.route("payments").process({ producer: "shop", id: "p", json: { name: "Ann Lee" } });
  const page = await pagesOf({ store }).get("/entry/1");
  assert.match(page, /Retry/);
  assert.doesNotMatch(page, /Ann Lee/);
});

test("the refusal of a repair does not quote a hidden value", async (t) => {
  const { declare } = await place(t);
  const validate = z
    .object({ iban: z.string() })
    .superRefine(({ iban }, context) => context.addIssue(`no bank for ${iban}`));
  const consumer = declare({
    name: "accounting",
    redact: ["/iban"],
    routes: { payments: { validate, handler() {} } },
  });
  await consumer.route("payments").process({ producer: "shop", id: "p", json: { iban: "DE0212030000" } });
  const admin = createAdmin({ store: await consumer.store() });
  await assert.rejects(
    admin.repair("1", { payload: '{"iban":"***:/iban","n":1}' }, ann),
    /no bank for \*\*\*$/,
  );
});

test("an entry's form that is sent again decides nothing and leads to the first result, even after another failure", async (t) => {
  const { declare, admin, store } = await place(t);
  const consumer = declare({ name: "accounting", routes: { payments: { handler: () => quarantine("no") } } });
  const { get, post } = pagesOf({ consumer });
  const typed = {
    retried: { do: "retry", why: "mended", payload: "{}" },
    repaired: { do: "retry", why: "mended", payload: '{"n":1}' },
    discarded: { do: "discard", why: "a test" },
    unread: { do: "retry", why: "mended" },
  };
  for (const [id, fields] of Object.entries(typed)) {
    if (id === "unread") await put(store, "", { named: false, code: "malformed", consumer: "payroll" });
    else await consumer.route("payments").process({ producer: "shop", id, json: {} });
    const path = `/entry/${(await admin.listQuarantine())[0]!.id}`;
    // Enter presses the first button of a form.
    const forms = [
      ...(await get(path)).matchAll(/name="form" value="([^"]+)"[^]*?<button[^>]* value="(\w+)"/g),
    ];
    assert.deepEqual(
      forms.map(([, , button]) => button),
      ["retry", "discard"],
    );
    const form = { ...fields, form: forms[Number(id === "discarded")]![1]! };
    assert.deepEqual(await Promise.all([post(path, form), post(path, form)]), [303, 303], id);
    await consumer.runDue(due);
    assert.equal(await post(path, form), 303, id);
  }
  assert.deepEqual([(await admin.decisions()).length, await admin.countQuarantine()], [4, 3]);
});

test("the repair of a group leaves what has arrived, or was decided about, while its question was open", async (t) => {
  const desk = await place(t);
  const { store, admin, schema, env } = desk;
  const lost = (id: string) =>
    put(store, "", {
      ...{ named: false, code: "malformed", payload: `{"n":"${id}"}` },
      ...{ rawIdentity: { producer: "shop" }, headers: { id } },
    });
  for (const id of ["kept", "retried", "discarded"]) await lost(id);
  const { group } = (await admin.groupQuarantine())[0]!;
  const words = ["quarantine", "repair", "--group", group, "--id-from", "header:id", "--schema", schema];
  const { code, stderr } = await runHere([...words, ...why, ...ownModule(desk)], {
    env,
    answers: ["3"],
    async beforeAnswer() {
      await lost("new");
      await admin.decide("retry", "2", ann);
      await admin.decide("discard", "3", ann);
    },
  });
  assert.equal(code, 3, stderr);
  assert.deepEqual(
    (await admin.listWaiting()).map(({ messageId }) => messageId),
    ["kept"],
  );
});
