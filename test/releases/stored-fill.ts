import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { offsets } from "../../src/index.ts";
import { again, httpDestination, refused, sent, type Effect } from "../../src/relay.ts";
import { allFields, longAgo, payment, serveUntil, type RouteParts } from "./shop.ts";
import { applied, log, ofPayments, post, webhooks } from "./stored-cases.ts";
import { ann, notNow, reject, slowRetries, type Fill } from "./writer/filling.ts";
import { silentBank } from "./writer/silent-bank.ts";

const fingerprints = {
  "by-default": undefined,
  "by-bytes": { by: "bytes" },
  "by-json": { by: "json" },
  "by-json-except": { by: "json", except: ["/at"] },
} as const;

/** Stores what stored-cases.ts looks for. Its cases know the ids of the first seven quarantine entries, so keep the order. */
export const storedFill: Fill = {
  async "windows, a deleted id and the closed generation"({ admin, outcome, command }) {
    await admin.setWindow({ consumer: "windowed" }, 90 * 86_400_000, ann("the broker keeps 60d"));
    await admin.setWindow({ consumer: "windowed", producer: "clicks" }, 500, ann("clicks are cheap"));
    const click = payment("deleted", { producer: "clicks", time: longAgo });
    for (const message of [payment("closed-1"), click, payment("closed-2")]) {
      await outcome("windowed", message);
      // Retention deletes the click only after the consumer has worked beyond its window.
      await sleep(1_500);
    }
    assert.equal(await command("retention", "clean"), 0);
    assert.equal(await command("retention", "clean", "--rotate"), 0);
    await outcome("forever", payment("kept"), { retention: "forever" });
  },
  async "ids and fingerprints"({ route }) {
    for (const [consumer, fingerprint] of Object.entries(fingerprints))
      await route(consumer, {}, { fingerprint }).processBatch(applied);
  },
  async "webhooks with the default producer of their format"({ declare, book }) {
    for (const [format, init] of webhooks) {
      const route = {
        format,
        webhook: { verify: false, keepFailed: true },
        formerNames: [`http:${format}`],
        handler: book("hooks"),
      } as const;
      const hooks = declare("hooks", { routes: { [format]: route } }).route(format);
      assert.equal((await post(hooks, "/hooks", init)).status, 204);
    }
  },
  async "the response to a request with a key"({ route }) {
    const handler = () =>
      Response.json({ payment: 17 }, { status: 201, headers: { location: "/payments/17" } });
    await post(route("api", { ...ofPayments, handler }), "/payments", {
      headers: { "idempotency-key": '"key-1"' },
    });
  },
  async "offsets of a log"({ route }) {
    await (
      await route("meter", { protect: offsets(), formerNames: ["log:meter"] }).run(() => log(3))
    ).finished;
  },
  async "messages behind a failed one and behind one in quarantine"({ admin, consumer, route }) {
    for (const id of ["a-1", "a-2", "a-3", "b-1", "b-2"])
      await route("queue").accept(payment(id, { tenant: "acme", key: id[0] }));
    await serveUntil(
      consumer("queue", { handler: ({ key }) => (key === "b" ? reject() : notNow()) }, slowRetries),
      async () =>
        (await admin.countQuarantine({ consumer: "queue" })) === 1 &&
        (await admin.listWaiting({ messageId: "a-1" }))[0]?.attempts === 1,
    );
    await route("queue").accept(payment("c-1", allFields));
  },
  async "the quarantine and its decisions"({ admin, route, outcome, entry }) {
    const desk = route("desk", { handler: reject });
    await desk.process(payment("open", allFields));
    for (const id of ["retried", "repaired", "discarded"]) await desk.process(payment(id));
    await outcome("desk", payment("conflict"));
    await outcome("desk", payment("conflict", { payload: '{"amount":50}' }));
    await outcome("desk", payment("", { payload: "no id" }));
    const idOf = async (messageId: string): Promise<string> => (await entry({ messageId })).id;
    await admin.decide("retry", await idOf("retried"), ann("the account exists now"));
    await admin.decide("discard", await idOf("discarded"), ann("a test order"));
    await admin.repair(await idOf("repaired"), { payload: '{"amount":12}' }, ann("a wrong amount"));
  },
  async "encrypted payloads"({ route, withKeys, withOutbox }) {
    const cards = route("cards", { handler: reject }, withKeys);
    await cards.accept(payment("card-waits", { payload: "secret 1" }));
    await cards.process(payment("card-open", { payload: "secret 2" }));
    const effect = { destination: "vault", id: "card-effect", json: "secret 3" };
    await withOutbox("vault", (outbox, client) => outbox.send(client, effect), withKeys);
  },
  async "effects that were sent, wait or were refused"({ admin, route, request, relayUntil }) {
    for (const id of ["sent", "failed", "refused"]) await request({ destination: "mail", id, key: id });
    await request({ destination: "mail", id: "behind-refused", key: "refused" });
    const tried = new Set<string>();
    const mail = ({ id }: Effect) => {
      tried.add(id);
      if (id === "sent") return sent("receipt 1");
      return id === "failed" ? again(new Error("busy")) : refused("no such address");
    };
    await relayUntil(
      { mail },
      async () => tried.size === 3 && (await admin.countQuarantine({ destination: "mail" })) === 1,
    );
    await request({ destination: "mail", id: "pending" });
    // These are stored as one row.
    const handler: RouteParts["handler"] = (_, { outbox }) => {
      for (let i = 0; i < 20; i++) outbox.send({ destination: "parcels", key: "order", json: i });
    };
    await route("orders", { handler }, { destinations: { parcels: () => sent() } }).process(payment("order"));
  },
  async "effects without an answer"({ pool, request, relayUntil }) {
    await request({ destination: "bank", id: "transfer" });
    await request({ destination: "bank", id: "transfer-of-tenant", tenant: "acme" });
    await using bank = await silentBank(pool, "paid_out");
    await relayUntil(
      { bank: { via: () => httpDestination({ url: bank.url }) } },
      async () => (await bank.paid()) === 2,
    );
  },
};
