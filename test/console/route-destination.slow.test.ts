// What an operator sees and does with an effect for a route destination, and with the message that it becomes.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { defineConsumer, PermanentError } from "../../src/index.ts";
import { runHere } from "../cli/in-process.ts";
import { quietly, shop } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { desk } from "./desk.ts";

const dayMs = 86_400_000;
const why = ["--why", "ticket 812"];
const ofMessage = ["--consumer", "shop", "--producer", ">remind@shop"];
const ofOrder = ["--consumer", "shop", "--producer", "web"];

interface Order {
  readonly fails?: "for now" | "for good";
  readonly remind?: { readonly id?: string; readonly delayMs?: number; readonly to: string };
}

/** A running shop whose orders request reminders. An order that fails holds up no later order. */
async function remindingShop(t: TestContext) {
  const place = await shop(t);
  const reminded: string[] = [];
  const consumer = place.closing(
    defineConsumer({
      ...place.options,
      order: "skip",
      retry: { delayMs: 3_600_000, maxDelayMs: 3_600_000 },
      routes: {
        orders: {
          history: "30d",
          handler(message, { outbox }) {
            const { fails, remind } = message.json() as Order;
            if (fails) throw new (fails === "for good" ? PermanentError : Error)("The card is unknown.");
            const { to, ...parts } = remind!;
            outbox.send({ destination: "remind", key: message.key, json: { to }, ...parts });
          },
        },
        remind: { history: "30d", handler: ({ id }) => void reminded.push(id) },
      },
      destinations: { remind: { route: "remind" } },
    }),
  );
  const service = await consumer.start(quietly);
  onTestEnd(t, async () => void (await service.stop()));
  const count = async (text: string, ...values: string[]) => (await place.pool.query(text, values)).rowCount;
  const { get, preview } = desk({ store: await consumer.store() });
  return {
    reminded,
    preview,
    /** Resolves when the handler has run. */
    async order(id: string, key: string, json: Order) {
      await consumer.route("orders").accept({ producer: "web", id, key, json });
      const isNew = "select from inbox.waiting where message_id = $1 and state = 'ready'";
      await until(async () => (await count(isNew, id)) === 0);
    },
    untilPutOff: (key: string) =>
      until(() => count("select from inbox.waiting where message_key = $1 and due_at = put_off_until", key)),
    untilIdle: () =>
      until(async () => (await count("select from inbox.waiting where state <> 'discarded'")) === 0),
    /** How many stored payloads have this text. */
    copiesOf: (text: string) =>
      count(
        `select from (select payload from inbox.waiting union all select payload from inbox.inbox_history) p
          where strpos(convert_from(payload, 'utf8'), $1) > 0`,
        text,
      ),
    /** The text of a page, without its tags. */
    page: async (path: string) => (await get(path)).text.replace(/<[^>]*>/g, " ").replace(/\s+/g, " "),
    get,
    async inbox(...words: string[]) {
      const { code, stdout, stderr } = await runHere(words, {
        env: { DATABASE_URL: place.url, USER: "ann" },
      });
      return { code, text: stdout + stderr };
    },
  };
}

test("before it is due, the console and the commands show and cancel a reminder, and can then erase it", async (t) => {
  const { order, page, preview, inbox, copiesOf, untilIdle, reminded } = await remindingShop(t);
  await order("o1", "ann", { remind: { id: "invoice/1", delayMs: dayMs, to: "ann@example.com" } });
  await order("o2", "bob", { remind: { id: "invoice/2", delayMs: 2 * dayMs, to: "bob@example.com" } });

  assert.match(await page("/scheduled"), /invoice\/1 .* its time .* ann Cancel… invoice\/2 /);
  assert.match(
    await page("/message?destination=remind&producer=shop&id=invoice/1"),
    /Effect to remind .*ann@example.com/,
  );
  assert.match(
    (await inbox("waiting", "--destination", "remind")).text,
    /scheduled .* invoice\/1 [^]* invoice\/2 /,
  );
  assert.match((await inbox("explain", "invoice/1")).text, /destination +remind\n[^]*state +scheduled/);
  assert.doesNotMatch((await inbox("doctor")).text, /remind/);

  const search = ["erase", "--text", "ann@example.com", "--consumer", "shop", "--at-most", "1", ...why];
  const early = await inbox(...search);
  assert.deepEqual([early.code, await copiesOf("ann@example.com")], [3, 2]);
  assert.match(early.text, /not sent yet.*remind\/invoice\/1/);

  const cancel = await preview("/cancel?destination=remind&producer=shop&id=invoice/1");
  assert.match((await cancel({ why: "paid by phone" })).text, /<h1>Cancelled/);
  assert.equal((await inbox("cancel", "invoice/2", "--destination", "remind", ...why)).code, 0);
  assert.equal((await inbox(...search)).code, 0);
  assert.equal((await inbox("erase", "o2", ...ofOrder, ...why)).code, 0);
  await untilIdle();
  assert.deepEqual([await copiesOf("@example.com"), reminded], [0, []]);
});

test("once it is due, the console and the commands name the earlier message that it waits for", async (t) => {
  const { order, page, get, inbox, untilPutOff } = await remindingShop(t);
  await order("p1", "ann", { fails: "for good" });
  await order("o1", "ann", { remind: { id: "invoice/1", to: "ann@example.com" } });
  await untilPutOff("ann");
  // While a worker looks at the message again, it is due for a moment.
  const shows = (ask: () => Promise<string>, pattern: RegExp) => until(ask, (text) => pattern.test(text));
  const printed =
    (...words: string[]) =>
    async () =>
      (await inbox(...words)).text;

  const list = await shows(
    () => page("/waiting?consumer=shop"),
    /invoice\/1 remind an earlier one with its key/,
  );
  assert.doesNotMatch(list, /Last error|Give up/);
  const path = /href="\/ops\/inbox(\/message\?[^"]*)"/.exec((await get("/waiting?consumer=shop")).text)![1]!;
  const own = await shows(
    () => page(path.replaceAll("&#38;", "&")),
    /Waiting for an earlier message It waits until someone decides about p1 /,
  );
  assert.match(own, /--producer &#39;&#62;remind@shop&#39; .*ann@example.com/);
  await shows(() => page("/key?key=ann"), /invoice\/1 Waiting for an earlier message/);
  await shows(
    printed("waiting", "--consumer", "shop", "--producer", ">remind@shop"),
    /earlier message .* invoice\/1 /,
  );
  const explained = await shows(
    printed("explain", "invoice/1", ...ofMessage),
    /waits for +a decision about "p1"/,
  );
  assert.doesNotMatch(explained, /next attempt|last error/);
  assert.match((await inbox("cancel", "invoice/1", "--destination", "remind", ...why)).text, /sent already/);

  await order("p2", "bob", { fails: "for now" });
  await order("o2", "bob", { remind: { id: "invoice/2", to: "bob@example.com" } });
  await shows(printed("explain", "invoice/2", ...ofMessage), /waits for +"p2", which has the same key/);
});

test("a reminder that waits as a message is erased only with --discard, and then never runs", async (t) => {
  const { order, inbox, untilPutOff, untilIdle, copiesOf, reminded } = await remindingShop(t);
  for (const name of ["ann", "bob"]) {
    await order(`p-${name}`, name, { fails: "for good" });
    await order(`o-${name}`, name, { remind: { id: `invoice/${name}`, to: `${name}@example.com` } });
    await untilPutOff(name);
  }
  const byId = ["erase", "invoice/ann", ...ofMessage, ...why];
  const byText = ["erase", "--text", "bob@example.com", "--consumer", "shop", "--at-most", "2", ...why];
  for (const words of [byId, byText]) {
    const refusal = await inbox(...words);
    assert.deepEqual([refusal.code, refusal.text.includes("--discard")], [3, true], refusal.text);
    assert.equal((await inbox(...words, "--discard")).code, 0);
  }
  assert.deepEqual([await copiesOf("ann@example.com"), await copiesOf("bob@example.com")], [1, 0]);
  await inbox("quarantine", "discard", "1", "2", ...why);
  await untilIdle();
  assert.deepEqual(reminded, []);
});

for (const id of ["invoice/1", undefined])
  test(`the erasure of an order reaches its reminder on the route, with ${id ? "a given" : "a derived"} id`, async (t) => {
    const { order, inbox, untilPutOff, untilIdle, copiesOf, reminded } = await remindingShop(t);
    await order("p1", "ann", { fails: "for good" });
    await order("o1", "ann", { remind: { ...(id && { id }), to: "ann@example.com" } });
    await untilPutOff("ann");
    await until(async () => (await inbox("waiting", "--destination", "remind")).text.includes("Nothing"));
    const early = await inbox("erase", "o1", ...ofOrder, ...why);
    assert.deepEqual([early.code, await copiesOf("ann@example.com")], [3, 2]);
    assert.match(early.text, /Nothing was erased.* remind\//);

    await inbox("quarantine", "discard", "1", ...why);
    await untilIdle();
    assert.deepEqual([reminded.length, await copiesOf("ann@example.com")], [1, 2]);
    assert.equal((await inbox("erase", "o1", ...ofOrder, ...why)).code, 0);
    assert.equal(await copiesOf("ann@example.com"), 0);
  });
