import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { defineConsumer, quarantine, sent, type EffectInput } from "../../src/index.ts";
import { runHere } from "../cli/in-process.ts";
import { message, shop } from "../consumer/support.ts";
import { inTransaction } from "../outbox/support.ts";
import { desk } from "./desk.ts";

const bob = { by: "bob", why: "a bad release" };
const decoded = (text: string): string => text.replace(/&#(\d+);/g, (_, code) => String.fromCodePoint(+code));

/** A consumer with histories. Messages whose ids begin with `limited` get a 429, and those of `state.rejected` go to quarantine. */
async function openShop(t: TestContext) {
  const place = await shop(t);
  const state = { rejected: "" };
  function handler({ id }: { readonly id: string }) {
    if (id.startsWith("limited")) throw Object.assign(new Error("Too many requests"), { status: 429 });
    return id === state.rejected ? quarantine("no account") : undefined;
  }
  const consumer = place.closing(
    defineConsumer({
      ...place.options,
      retry: { delayMs: 3_600_000, maxDelayMs: 3_600_000 },
      routes: { orders: { history: "7d", handler } },
      destinations: { mail: { history: "7d", deliver: () => sent() } },
    }),
  );
  const { get } = desk({ store: await consumer.store() });
  async function open(path: string) {
    const { text, location, status } = await get(path.replace("/ops/inbox", ""));
    if (status === 303) return open(location);
    assert.equal(status, 200, path);
    const links = [...text.matchAll(/<a [^>]*?href="([^"]*)"[^>]*>([^<]*)<\/a>/g)];
    const linkTo = (name: string) => links.find(([, , label]) => label!.startsWith(name))?.[1];
    const main = text.slice(text.indexOf("<main"));
    return {
      words: decoded(main.replace(/<[^>]*>/g, " ").replace(/\s+/g, " ")),
      offers: (name: string) => linkTo(name) !== undefined,
      follow: (name: string) => open(decoded(linkTo(name) ?? assert.fail(`${path} has no link ${name}`))),
    };
  }
  return {
    ...place,
    state,
    open,
    accept: (id: string, tenant?: string) => consumer.route("orders").accept({ ...message(id, id), tenant }),
    send: (id: string, more: Partial<EffectInput> = {}) =>
      inTransaction(place.pool, (tx) =>
        consumer.outbox.send(tx, { destination: "mail", id, json: {}, ...more } as never),
      ),
    work: () => consumer.runDue({ timeLimitMs: 120_000 }),
    inbox: async (...args: string[]) => (await runHere(args, { env: { DATABASE_URL: place.url } })).stdout,
  };
}

test("a message's page shows the error of a 429, and leads to giving up on that message alone", async (t) => {
  const { accept, work, open, admin, inbox } = await openShop(t);
  await accept("limited-1");
  await accept("limited-1", "north");
  await accept("limited-2");
  await work();
  await accept("untried");
  assert.ok(!(await open("/message?consumer=shop&producer=shop&id=untried")).offers("Give up"));
  const path = "/message?consumer=shop&producer=shop&id=limited-1";
  assert.match((await open(path)).words, /Last error: .*Too many requests/);
  assert.match((await (await open(path)).follow("Give up")).words, /Give up on 1 failed message/);

  await admin.giveUp({ messageId: "limited-1", tenant: "" }, bob, { atMost: 1 });
  await admin.giveUp({ messageId: "limited-2" }, { ...bob, by: "eve" }, { atMost: 1 });
  const [other, entry] = await admin.listQuarantine();
  assert.deepEqual([entry!.attempts, entry!.givenUpBy, other!.givenUpBy], [1, "bob", "eve"]);
  assert.deepEqual([entry!.error, entry!.group], [other!.error, other!.group]);
  assert.match((await open(path)).words, /bob gave up on it/);
  assert.match((await open(`/entry/${entry!.id}`)).words, /Attempts 1 Given up by bob/);
  assert.match(await inbox("quarantine", "show", entry!.id), /given up by +bob/);
});

test("a search tells a decided entry from an open one, and finds a tenant", async (t) => {
  const { accept, work, open, state, retryAll } = await openShop(t);
  state.rejected = "1";
  await accept("1", "north");
  await work();
  assert.match((await open("/search?q=1")).words, /In quarantine/);
  state.rejected = "";
  await retryAll();
  await work();
  const { words } = await open("/search?q=1");
  assert.match(words, /Applied .*Entry 1 .*Retried/);
  assert.doesNotMatch(words, /In quarantine/);

  const tenant = await open("/search?q=north");
  assert.match(tenant.words, /Tenant north .*Nothing waits for this tenant/);
  assert.match((await tenant.follow("The history")).words, / 1 Applied shop \/ orders north/);
  await accept("north");
  assert.match((await (await open("/search?q=north")).follow("open its page")).words, /Tenant north/);
  assert.match((await open("/search?q=south")).words, /Nothing found for south/);
});

test("a tenant's page names the pauses that it waits for, and does not offer to try a paused destination", async (t) => {
  const { accept, send, work, open, admin } = await openShop(t);
  await work();
  await accept("1", "north");
  await send("receipt", { tenant: "north" });
  assert.ok((await open("/tenant?tenant=north")).offers("Try now"));
  await admin.pause({ consumer: "shop", route: "orders" }, bob);
  await admin.pause({ destination: "mail" }, bob);
  const { words, offers } = await open("/tenant?tenant=north");
  assert.match(words, /Paused bob paused it .*a bad release/);
  assert.match(words, /pause of the route "orders" of "shop" .*pause of the destination "mail"/);
  assert.ok(!offers("Try now"));
});

test("an effect that expires during a pause is shown as expired everywhere, and the history offers to send it", async (t) => {
  const { send, work, open, admin, inbox } = await openShop(t);
  await work();
  await admin.pause({ destination: "mail" }, bob);
  await send("code", { tenant: "north", key: "k", lifetimeMs: 1 });
  await send("other", { lifetimeMs: 1 });
  await send("alive", { lifetimeMs: 3_600_000 });
  await work();
  const page = await open("/message?destination=mail&producer=shop&tenant=north&id=code");
  assert.match(page.words, /Not sent in time Its lifetime ended at/);
  assert.match((await open("/key?key=k")).words, /code Not sent in time/);
  assert.match((await open("/tenant?tenant=north")).words, /never: it has expired/);
  const { words } = await open("/waiting?destination=mail");
  assert.match(words, /code north nothing: it has expired/);
  assert.match(words, /alive – the end of the pause/);
  assert.match(await inbox("explain", "code"), /its lifetime has ended/);
  assert.equal((await inbox("waiting")).match(/expired/g)?.length, 2);
  const history = await open("/history?destination=mail");
  assert.match((await history.follow("Send what expired")).words, /Send 2 expired effects/);
});

test("the history's links to a resend carry its whole filter", async (t) => {
  const { send, work, open } = await openShop(t);
  await send("late", { lifetimeMs: 0 });
  for (const [id, tenant] of [["a"], ["a", "north"], ["b"]]) await send(id!, { tenant });
  await work();
  const expired = await open("/history?destination=mail&outcome=expired");
  assert.ok(!expired.offers("Resend"));
  assert.match((await expired.follow("Send what expired")).words, /Send 1 expired effect /);
  assert.ok(!(await open("/history?destination=mail&outcome=sent")).offers("Send what expired"));
  for (const filter of ["outcome=cancelled", "text=a"]) {
    const { offers } = await open(`/history?destination=mail&${filter}`);
    assert.ok(!offers("Resend") && !offers("Send"), filter);
  }
  const one = await (await open("/message?destination=mail&producer=shop&id=a")).follow("Resend");
  const history = await one.follow("Change the filter");
  assert.match((await history.follow("Resend")).words, /Resend 1 effect /);
  const all = await open("/history?destination=mail&tenant=&id=&outcome=");
  assert.match((await all.follow("Resend")).words, /Resend 3 effects /);
});

test("an empty history does not advise an option that is set", async (t) => {
  const { work, open, accept } = await openShop(t);
  await work();
  for (const filter of ["", "consumer=shop", "route=orders", "destination=mail"])
    assert.match((await open(`/history?${filter}`)).words, /enters the history when/, filter);
  assert.match((await open("/history?destination=fax")).words, /once you give it the option history/);
  await accept("1");
  await work();
  assert.doesNotMatch((await open("/history?key=other")).words, /once you give/);
});
