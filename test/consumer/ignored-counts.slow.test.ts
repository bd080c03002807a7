import assert from "node:assert/strict";
import { test } from "node:test";
import { processIo } from "../../src/cli/io.ts";
import { redactFor } from "../../src/cli/output/redact.ts";
import type { Status } from "../../src/cli/output/status-page.ts";
import { runProgram } from "../../src/cli/program.ts";
import { inboxConsole } from "../../src/console.ts";
import { byType, defineConsumer, formats, type MessageHandler } from "../../src/index.ts";
import { createMessage } from "../../src/message/create-message.ts";
import { addToTally, recentActivity } from "../../src/store/tally.ts";
import { logSource, taken, upTo } from "../inbox/claim/log-support.ts";
import { listSource } from "../inbox/waiting/support.ts";
import { inTransaction } from "../outbox/support.ts";
import { books, message, shop } from "./support.ts";

const event = (id: string, type: string) => ({ ...message(id), type });
type Event = ReturnType<typeof event>;
const format = formats.custom(({ body }) => JSON.parse(Buffer.from(body!).toString()) as Event);
const pays = byType({ paid: books("paid") }, { others: "ignore" });
const wrapped: MessageHandler = async (...given) => (await pays(...given)) as unknown;
const writing: MessageHandler = async (one, context) => {
  await context.tx.query("insert into public.booking (entry) values ('audit')");
  return pays(one, context) as unknown;
};
const kinds = {
  byType: { handler: pays },
  "a nested byType": { handler: byType({ sent: books("sent") }, { others: pays }) },
  "a wrapped byType": { handler: wrapped },
  "a byType in a wrapper that writes": { handler: writing },
  "the option ignore": {
    handler: pays,
    ignore: ({ type }: { type?: string | undefined }) => type !== "paid",
  },
};

const warnings = (logged: readonly string[]): string[] =>
  logged.filter((line) => line.includes("ignores the type"));
const warning = (type: string, handled = "paid"): string =>
  `warn: Consumer "shop" ignores the type ${JSON.stringify(type)}, but has a handler for "${handled}". If both mean the same, add the first spelling to byType.`;

async function status(url: string, ...flags: string[]): Promise<string[]> {
  const env = { DATABASE_URL: url };
  const printed: string[] = [];
  const io = {
    ...processIo(redactFor(env)),
    env,
    print: (text: string) => void printed.push(text),
    say: () => undefined,
  };
  assert.equal(await runProgram(["status", ...flags], io), 0);
  return printed;
}

for (const [kind, definition] of Object.entries(kinds))
  test(`by every way in, a message that ${kind} ignores is counted once`, async (t) => {
    const { options, closing, url, pool, admin, logged } = await shop(t);
    const routes = {
      orders: { ...definition, format, webhook: { keepFailed: true, verify: false } },
    } as const;
    const consumer = closing(defineConsumer({ ...options, routes }));
    const route = consumer.route("orders");
    const ways: readonly ((one: Event) => Promise<unknown>)[] = [
      (one) => route.process(one),
      (one) => route.processBatch([one]),
      (one) => route.accept(one),
      (one) => inTransaction(pool, (tx) => route.acceptInTransaction(tx, one)),
      (one) => route.fetch(new Request("http://127.0.0.1/", { method: "POST", body: JSON.stringify(one) })),
      async (one) =>
        (await route.run(({ identity }) => ({ ...listSource([one]), format: identity }))).finished,
    ];
    for (const [way, send] of ways.entries())
      for (const type of ["paid", "viewed", "PAID", "PAID"]) await send(event(`${way} ${type}`, type));
    await consumer.runDue({ timeLimitMs: 30_000 });
    await consumer.close();
    assert.equal((await admin.routes())[0]?.ignored, 12);
    assert.match((await status(url))[0]!, /applied +per second +ignored .*\nshop +6 +[\d.]+ +12 /);
    const { activity } = JSON.parse((await status(url, "--json")).at(-1)!) as Status;
    assert.deepEqual([activity[0]?.applied, activity[0]?.ignored], [18, 12]);
    assert.deepEqual(warnings(logged), [`${warning("PAID")} [route orders]`]);
  });

test("status and the console show a consumer that ignores everything", async (t) => {
  const { options, closing, url, store } = await shop(t);
  const consumer = closing(defineConsumer({ ...options, routes: { orders: { handler: pays } } }));
  await consumer.route("orders").processBatch(upTo(5).map((n) => event(`m-${n}`, "viewed")));
  await consumer.close();
  const [text = ""] = await status(url);
  assert.match(text, /applied +per second +ignored .*\nshop +0 +0 +5 /);
  assert.match(text, /taken +ignored +refused\norders .* 5 +5 +0\n/);
  assert.match(text, /ago \(ignored\)/);
  const serve = inboxConsole({ store, who: () => ({ name: "ann", may: "decide" }) });
  const page = async (path: string) => (await serve(new Request(`http://127.0.0.1${path}`))).text();
  assert.match(await page("/"), /0 messages applied[^]*5 ignored[^]*"Last minute">0<small>\d ignored/);
  assert.match(await page("/consumer?consumer=shop"), /5<small>5 ignored[^]*Applied or ignored last/);

  // An earlier release adds to the same rows.
  await addToTally(store, "shop", [{ producer: "shop", outcome: "applied", messages: 3 }]);
  const [mixed = ""] = await status(url);
  assert.match(mixed, /\nshop +3 +[\d.]+ +5 /);
  assert.doesNotMatch(mixed, /\(ignored\)/);
});

for (const [kind, { handler }] of Object.entries(kinds).slice(0, -1))
  test(`a route counts the records of a log that ${kind} ignores`, async (t) => {
    const { options, closing, store, logged } = await shop(t);
    const log = logSource();
    const consumer = closing(defineConsumer({ ...options, routes: { orders: { handler } } }));
    const run = await consumer.route("orders").run(() => log.source);
    await log.deliver(await taken(log.take("log")), upTo(5), { type: (n) => (n === 2 ? "paid" : "PAID") });
    await run.stop();
    const [activity] = await recentActivity(store);
    assert.deepEqual([activity?.applied, activity?.ignored], [5, 4]);
    assert.deepEqual(warnings(logged), [`${warning("PAID")} [route orders]`]);
  });

test("five spellings of a type get one warning each, and do not hide those of another type", async (t) => {
  const { options, closing, logged } = await shop(t);
  const handler = byType({ paid: books("paid"), Sent: books("sent") }, { others: "ignore" });
  const route = closing(defineConsumer({ ...options, routes: { orders: { handler } } })).route("orders");
  const inWrapper = (payload: string): string => JSON.stringify({ schema: { type: "string" }, payload });
  const near = ["Paid", "'paid'", '"PAID"', inWrapper("PAID"), JSON.stringify(inWrapper("paid"))];
  const ordinary = ["unpaid", "paid.v2", inWrapper("viewed"), '{"schema":', '"'];
  for (const [n, type] of [...ordinary, ...near, ...near, "pAID", "sent"].entries())
    assert.equal((await route.process(event(`m-${n}`, type))).outcome, "applied");
  const expected = [...near.map((type) => warning(type)), warning("sent", "Sent")];
  assert.deepEqual(
    warnings(logged),
    expected.map((line) => `${line} [route orders]`),
  );
});

test("a message that one route has ignored counts as applied where a handler takes it", async (t) => {
  const { options, closing, admin } = await shop(t);
  const routes = { first: { handler: wrapped }, second: { handler: books("second") } };
  const consumer = closing(defineConsumer({ ...options, routes }));
  const one = createMessage(event("m", "viewed"));
  for (const name of ["first", "second"] as const)
    assert.equal((await consumer.route(name).process(one)).outcome, "applied");
  await consumer.close();
  assert.deepEqual(
    (await admin.routes()).map(({ ignored }) => ignored),
    [1, undefined],
  );
});
