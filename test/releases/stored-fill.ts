import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { offsets } from "../../src/index.ts";
import { again, httpDestination, refused, sent, type Effect } from "../../src/relay.ts";
import { httpReceiver } from "../../src/http.ts";
import { until } from "../support/wait.ts";
import { allFields, longAgo, payment } from "./shop.ts";
import { applied, log, post, webhooks } from "./stored-cases.ts";
import { ann, notNow, reject, slowRetries, type Fill } from "./writer/filling.ts";
import { silentBank } from "./writer/silent-bank.ts";

const fingerprints = {
  "by-default": undefined,
  "by-bytes": { by: "bytes" },
  "by-json": { by: "json" },
  "by-json-except": { by: "json", except: ["/at"] },
};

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
  async "ids and fingerprints"({ inbox, book }) {
    for (const [consumer, fingerprint] of Object.entries(fingerprints))
      await inbox(consumer, { fingerprint }).processBatch(applied, book(consumer));
  },
  async "webhooks with the default producer of their format"({ inbox, book }) {
    for (const [identity, init] of webhooks) {
      const receiver = httpReceiver({
        inbox: inbox("hooks"),
        identity,
        verify: false,
        handler: book("hooks"),
      });
      assert.equal((await post(receiver, "/hooks", init)).status, 204);
    }
  },
  async "the response to a request with a key"({ inbox }) {
    const receiver = httpReceiver({
      inbox: inbox("api"),
      identity: "idempotency-key",
      principal: () => ({ tenant: "acme", producer: "user-1" }),
      handler: () => Response.json({ payment: 17 }, { status: 201, headers: { location: "/payments/17" } }),
    });
    await post(receiver, "/payments", { headers: { "idempotency-key": '"key-1"' } });
  },
  async "offsets of a log"({ inbox, book }) {
    await inbox("meter", { protect: offsets() }).run(log(3), book("meter")).finished;
  },
  async "messages behind a failed one and behind one in quarantine"({ admin, inbox }) {
    const queue = inbox("queue", slowRetries);
    const ids = ["a-1", "a-2", "a-3", "b-1", "b-2"];
    await queue.accept(ids.map((id) => payment(id, { tenant: "acme", key: id[0] })));
    const work = queue.work(({ key }) => (key === "b" ? reject() : notNow()));
    await until(async () => (await admin.countQuarantine({ consumer: "queue" })) === 1);
    await until(async () => (await admin.listWaiting({ messageId: "a-1" }))[0]?.attempts === 1);
    await work.stop();
    await queue.accept(payment("c-1", allFields));
  },
  async "the quarantine and its decisions"({ admin, inbox, outcome, entry }) {
    await inbox("desk").process(payment("open", allFields), reject);
    for (const id of ["retried", "repaired", "discarded"]) await inbox("desk").process(payment(id), reject);
    await outcome("desk", payment("conflict"));
    await outcome("desk", payment("conflict", { payload: '{"amount":50}' }));
    await outcome("desk", payment("", { payload: "no id" }));
    const idOf = async (messageId: string): Promise<string> => (await entry({ messageId })).id;
    await admin.decide("retry", await idOf("retried"), ann("the account exists now"));
    await admin.decide("discard", await idOf("discarded"), ann("a test order"));
    await admin.repair(await idOf("repaired"), { payload: '{"amount":12}' }, ann("a wrong amount"));
  },
  async "encrypted payloads"({ inbox, encrypted, withOutbox }) {
    const cards = inbox("cards", { store: encrypted });
    await cards.accept(payment("card-waits", { payload: "secret 1" }));
    await cards.process(payment("card-open", { payload: "secret 2" }), reject);
    const effect = { destination: "vault", id: "card-effect", json: "secret 3" };
    await withOutbox((outbox, client) => outbox.send(client, effect), { store: encrypted });
  },
  async "effects that were sent, wait or were refused"({ admin, inbox, request, relayUntil }) {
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
    await inbox("orders").process(payment("order"), (_, { outbox }) => {
      for (let i = 0; i < 20; i++) outbox.send({ destination: "parcels", key: "order", json: i });
    });
  },
  async "effects without an answer"({ pool, request, relayUntil }) {
    await request({ destination: "bank", id: "transfer" });
    await request({ destination: "bank", id: "transfer-of-tenant", tenant: "acme" });
    await using bank = await silentBank(pool, "paid_out");
    await relayUntil({ bank: httpDestination({ url: bank.url }) }, async () => (await bank.paid()) === 2);
  },
};
