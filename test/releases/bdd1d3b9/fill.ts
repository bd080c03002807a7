import assert from "node:assert/strict";
import { createItemReader } from "../../../src/message/formats/read-items.ts";
import { createAdmin, formats, PermanentError } from "../../../src/index.ts";
import { decodeAll } from "../../../src/message/formats/undecoded.ts";
import { sent } from "../../../src/relay.ts";
import { gate } from "../../support/wait.ts";
import { keptUrl } from "../kept-url.ts";
import { mended, payment, type RouteParts } from "../shop.ts";
import { post } from "../stored-cases.ts";
import { ann, notNow, reject, type Fill, type Filling } from "../writer/filling.ts";
import { history, rebuild, textsLimit } from "./cases.ts";

/** Applies what is stored for a consumer. */
const drain = (shop: Filling, consumer: string): Promise<unknown> =>
  shop.consumer(consumer).runDue({ timeLimitMs: 120_000 });

/** Stores what the cases in this folder look for. */
export const fill: Fill = {
  async "cancelled and replaced effects"({ admin, route, withOutbox }) {
    const later = { destination: "reminders", json: "first", delayMs: 86_400_000 };
    await withOutbox("reminders", (outbox, client) =>
      outbox.sendAll(client, [
        { ...later, id: "cancelled", key: "k" },
        { destination: "reminders", json: "first", id: "behind-cancelled", key: "k" },
        { ...later, id: "replaced" },
        { ...later, id: "by-operator" },
      ]),
    );
    const handler: RouteParts["handler"] = async (_, { outbox }) => {
      await outbox.cancel({ destination: "reminders", producer: "shop", id: "cancelled" });
    };
    await route("dunning", { handler }, { destinations: { reminders: () => sent() } }).process(
      payment("changes"),
    );
    await withOutbox("reminders", (outbox, client) =>
      outbox.replace(client, { ...later, id: "replaced", json: "second", delayMs: 0 }),
    );
    await admin.cancel(
      { destination: "reminders", producer: "shop", id: "by-operator" },
      ann("paid in cash"),
    );
  },
  async "a tenant that has used up its rate limit"({ admin, request, relayUntil }) {
    for (const n of [1, 2, 3, 4]) await request({ destination: "texts", id: `text-${n}`, tenant: "acme" });
    await relayUntil(
      { texts: { deliver: () => Promise.resolve(sent()), rateLimit: textsLimit } },
      async () => {
        const waiting = await admin.listWaiting({ destination: "texts" });
        return waiting.length === 2 && waiting.every(({ rateLimited }) => rateLimited);
      },
    );
  },
  async "decisions whose entries were purged, a new name and a replay"(shop) {
    const { admin, route, book, entry } = shop;
    for (const line of history) {
      const handler = line.id === "good" ? book("ledger") : reject;
      await route("ledger", { handler }).process(payment(line.id, { payload: JSON.stringify(line) }));
    }
    await admin.decide("discard", (await entry({ consumer: "ledger", messageId: "fraud" })).id, mended);
    const typo = await entry({ consumer: "ledger", messageId: "typo" });
    await admin.repair(typo.id, { payload: '{"id":"typo","amount":12}' }, mended);
    await drain(shop, "ledger");
    assert.equal(await admin.purge({ consumer: "ledger", decidedBeforeMs: 0 }, mended), 2);
    await shop.outcome("books", payment("renamed"), { formerConsumer: "ledger" });
    await rebuild(shop, "ledger", "ledger-view");
  },
  async "the payload of a repair that was applied"(shop) {
    await shop.route("typos", { handler: reject }).process(payment("typo"));
    await shop.admin.repair(
      (await shop.entry({ consumer: "typos" })).id,
      { payload: '{"amount":12}' },
      mended,
    );
    await drain(shop, "typos");
  },
  async "encrypted malformed deliveries, one of which is retried"({ admin, encrypted, withKeys, route }) {
    const format = formats.decoded(() => {
      throw new PermanentError("The schema is unknown.");
    }, formats.rabbitmq());
    for (const messageId of ["retried", "open"]) {
      const body = Buffer.from('{"amount":5}').reverse();
      const delivery = { body, properties: { messageId }, channel: "payments", key: "k", tenant: "acme" };
      for (const received of await decodeAll(createItemReader(format).read(delivery)))
        await route("decoded", { formerNames: ["orders"] }, withKeys).process(received);
    }
    const [first] = (await admin.listQuarantine({ consumer: "decoded" })).map(({ id }) => id).sort();
    await createAdmin({ store: encrypted }).decide("retry", first!, mended);
  },
  async "webhooks that failed or had to wait"({ consumer, route, book }) {
    const webhook = { verify: false, keepFailed: true, ...keptUrl } as const;
    const builds = route("builds", {
      webhook,
      format: "github",
      formerNames: ["http:github"],
      handler: notNow,
    });
    const headers = { "x-github-delivery": "failed", "x-github-hook-id": "12" };
    await post(builds, "/github?team=7", { headers });

    const [begun, mayEnd] = [gate(), gate()];
    const invoices = consumer("invoices", {
      webhook: { ...webhook, storeAfterMs: 1_000 },
      format: "stripe",
      formerNames: ["stripe"],
      async handler(message, context) {
        begun.open();
        await mayEnd.opened;
        await book("invoices")(message, context);
      },
    });
    const send = (id: string): Promise<Response> =>
      post(invoices.route("main"), "/stripe?team=7", {
        body: JSON.stringify({ id, object: "event", type: "paid", data: { object: { id: "in_1" } } }),
      });
    // A route stores a webhook that has to wait only while it has a worker.
    const service = await invoices.start({ port: false, signals: false });
    const first = send("evt_first");
    await begun.opened;
    for (const id of ["evt_second", "evt_third"]) assert.equal((await send(id)).status, 202);
    const stopped = service.stop();
    mayEnd.open();
    await Promise.all([first, stopped]);
  },
  async "the schedule of a consumer"({ consumer, route }) {
    await route("nightly").accept(payment("report"));
    await consumer("nightly").runDue({ timeLimitMs: 120_000, everyMs: 6 * 3_600_000 });
  },
};
