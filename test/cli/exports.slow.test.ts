import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { documents, formats, ndjson, PermanentError, refused, type Message } from "../../src/index.ts";
import { differenceKinds } from "../../src/operate/reconcile/difference.ts";
import { order, releases } from "../history/using.ts";
import { runHere } from "./in-process.ts";
import { project } from "./project.ts";

const json = 'formats.json({ producer: "shop", idPath: "/id" })';
const payload = '{"id":"a", "iban":"DE02120300000000202051"}';
const parts = { key: "k", type: "paid", time: new Date(), headers: { "x-region": "eu" } };
/** Books all that the handler gets. */
const books = `({ producer, id, key, type, time, headers, bytes }) =>
  sql\`insert into public.booking (entry) values (\${JSON.stringify([producer, id, key, type, time, headers, Buffer.from(bytes).toString()])})\``;
const whole = JSON.stringify(["shop", "a", "k", "paid", parts.time, parts.headers, payload]);

/** A database with the routes `orders` and `refunds`, whose consumer hides `/iban`. */
async function database(t: TestContext) {
  const place = await releases(t);
  const tools = project(t, place.url);
  let modules = 0;
  const declare = (format = json, more = 'redact: ["/iban"],'): string =>
    tools.module(
      `shop${modules++}`,
      `defineConsumer({ name: "shop", pool, ${more} routes: { orders: { format: ${format}, handler: ${books} }, refunds: { handler() {} } } })`,
    );
  const module = declare();
  const printed = async (line: string): Promise<string> =>
    (await runHere([...line.split(" "), "--module", module], { env: { DATABASE_URL: place.url } })).stdout;
  let files = 0;
  const run = (exitCode: number, text: string, path = module): Promise<string> =>
    tools.inbox(exitCode, `run ${path} --route orders --source ${tools.file(`${files++}.ndjson`, text)}`);
  return { ...place, ...tools, declare, module, printed, run };
}

/** A database in whose quarantine the message `a` is. */
async function exporting(t: TestContext, route = "orders") {
  const from = await database(t);
  const failing = { handler: () => Promise.reject(new PermanentError("no account")) };
  const consumer = from.open({ orders: failing, refunds: failing });
  await consumer.route(route).process(order("a", { ...parts, payload }));
  return { ...from, consumer, exported: await from.printed("quarantine list --bodies") };
}

const failsIfCalled = "() => { throw new Error('not the right bytes') }";

for (const format of [
  json,
  '"cloudevents"',
  '"stripe"',
  '"github"',
  'formats.header({ idHeader: "x-id", producer: "shop" })',
  `formats.decoded(async ${failsIfCalled}, ${json})`,
  'formats.custom(({ body }) => ({ producer: "shop", id: "any", payload: body }))',
  "edifact()",
])
  test(`an export comes back as it left through ${format}`, async (t) => {
    const { exported } = await exporting(t);
    const to = await database(t);
    const path = to.declare(format);
    assert.match(await to.run(0, exported, path), /1 applied/);
    assert.deepEqual(await to.bookings(), [whole]);
    const event: unknown = JSON.parse(exported);
    for (const text of [JSON.stringify(event, null, 2), JSON.stringify([event, event], null, 2)])
      assert.match(await to.run(0, text, path), /0 applied, \d duplicate/);
    assert.match(await to.run(3, exported + exported.slice(0, -20), path), /1 duplicate, 1 rejected/);
    assert.deepEqual(await to.bookings(), [whole]);
  });

test("ndjson and documents read an export, and no other output", async (t) => {
  const { exported, printed } = await exporting(t);
  const text = exported + (await printed("quarantine list --json"));
  for (const source of [ndjson, documents]) {
    const to = await database(t);
    const got: Message[] = [];
    const format = formats.json({ producer: "shop", idPath: "/id" });
    const route = to.open({ orders: { format, handler: (one) => void got.push(one) } }).route("orders");
    const from = to.file("entries.ndjson", text);
    const { outcomes } = await (await route.run((own) => source({ ...own, from }))).finished;
    assert.deepEqual([got.map((one) => one.text()), outcomes.rejected], [[payload], 1]);
  }
});

test("identify, replay and reconcile read an export as run does", async (t) => {
  const { exported } = await exporting(t);
  const { run, inbox, file, module, bookings } = await database(t);
  await run(0, exported);
  const [path, route] = [file("entries.ndjson", exported), `--module ${module} --route orders`];
  assert.match(await inbox(0, `identify ${path} ${route}`), new RegExp(`payload +${payload.length} bytes`));
  await inbox(
    0,
    `replay run ${route} --rebuild-as view --allow-same-handler --source ${path} --at-most 1 --why x`,
  );
  assert.deepEqual(await bookings(), [whole, whole]);
  const until = new Date(Date.now() + 3_600_000).toISOString();
  assert.match(
    await inbox(0, `reconcile --consumer shop --file ${path} --until ${until}`),
    /by id and payload\n1 sent, 1 of them applied; no differences/,
  );
});

test("an export of another route, of another producer or of an effect is refused, and takes no id", async (t) => {
  const { exported, open, printed, consumer } = await exporting(t, "refunds");
  await consumer.close();
  const sending = open(
    { orders: { handler: (_, { outbox }) => void outbox.send({ destination: "email", id: "a", json: {} }) } },
    { destinations: { email: { deliver: async () => refused("no") } } },
  );
  await sending.route("orders").process(order("b", { key: "other" }));
  await sending.runDue({ timeLimitMs: 15_000 });
  const to = await database(t);
  await to.run(3, exported);
  await to.run(3, await printed("quarantine list --bodies --destination email"));
  await to.run(3, exported, to.declare(json.replace("shop", "bank")));
  const errors = (await to.admin.listQuarantine()).map(({ error }) => error).join("\n");
  assert.match(
    errors,
    /from the producer "shop".*\n.*effect for the destination.*\n.*from the route "refunds"/,
  );
  assert.doesNotMatch(await to.printed("quarantine show 3 --json"), /DE02|data_base64/);
  assert.match(await to.run(0, payload), /1 applied/);
});

test("what other commands print about a message is refused by every command that reads a file", async (t) => {
  const { printed, open, consumer, file, inbox, module } = await exporting(t);
  await consumer.close();
  const route = open({ orders: { history: "30d", handler() {} } }).route("orders");
  await route.process(order("applied", { key: "other" }));
  await route.accept(order("waits"));
  const fixed = file("fixed.json", '{"id":"a"}');
  const to = await database(t);
  const byHeader = to.declare('formats.header({ idHeader: "x-region", producer: "shop" })');
  const views = differenceKinds.map((kind) =>
    JSON.stringify({ kind, tenant: "", producer: "shop", id: "a" }),
  );
  for (const line of [
    "quarantine list",
    "quarantine list --groups",
    "quarantine show 1",
    "quarantine try 1",
    `quarantine repair 1 --payload ${fixed} --dry-run`,
    "waiting",
    "history list",
    "explain applied",
    "explain --key k",
    `identify ${fixed} --route orders`,
    `reconcile --producer shop --file ${file("sent.txt", "lost\n")}`,
  ])
    views.push(await printed(`${line} --json`));
  for (const view of [...views, '{"inboxQuarantine":1,"id":"1","payload":"e30="}']) {
    assert.match(await to.run(2, view), /does not hold whole messages/);
    assert.match(await to.run(2, view, byHeader), /does not hold whole messages/);
  }
  const shown = file("shown.json", await printed("quarantine show 1 --json"));
  await inbox(3, `identify ${shown}`);
  await inbox(2, `certify ${module} --route orders --messages ${shown}`);
  assert.match(
    await inbox(1, `reconcile --consumer shop --producer shop --file ${shown}`),
    /number of an entry/,
  );
  for (const path of [shown, file("entry.json", await printed("quarantine list --bodies"))])
    assert.match(
      await inbox(1, `quarantine repair 1 --payload ${path} --module ${module} --why x`),
      /output of a command/,
    );
  assert.deepEqual(await to.bookings(), []);
});

test("a payload with stars for a hidden value is refused, and one with the sender's stars is not", async (t) => {
  const { printed } = await exporting(t);
  const shown = (JSON.parse(await printed("quarantine show 1 --json")) as { payload: string }).payload;
  const to = await database(t);
  await to.run(3, shown, to.declare(json, ""));
  await to.run(3, '{"id":"a","iban":"***"}');
  assert.deepEqual(await to.bookings(), []);
  assert.match(await to.run(0, `${payload}\n{"id":"b","rating":"***","iban":"****2051"}`), /2 applied/);
  await to.inbox(0, `quarantine repair 2 --id a --module ${to.module} --dry-run`);
});

test("the beginning of a line that was too long cannot be repaired into a message", async (t) => {
  const { inbox, file, declare } = await database(t);
  const module = declare('formats.header({ idHeader: "x-id", producer: "shop" })');
  const source = file("long.ndjson", `${"a".repeat(70_000)}\n`);
  await inbox(3, `run ${module} --route orders --source ${source} --max-line-bytes 100`);
  const repair = `quarantine repair 1 --id a --producer shop --module ${module} --why x`;
  assert.match(await inbox(1, repair), /only the beginning/);
});

test("an export of release 0.1.0 is read as a CloudEvent, or refused", async (t) => {
  const data_base64 = Buffer.from(payload).toString("base64");
  const line = JSON.stringify({ specversion: "1.0", id: "a", source: "shop", type: "message", data_base64 });
  const to = await database(t);
  await to.run(3, line);
  await to.run(0, line, to.declare('"cloudevents"'));
  assert.deepEqual(
    (await to.bookings()).map((entry) => (JSON.parse(entry) as string[]).at(-1)),
    [payload],
  );
});
