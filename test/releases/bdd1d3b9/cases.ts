import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createAdmin, effectResults, formats, type Message } from "../../../src/index.ts";
import { sent, type Effect } from "../../../src/relay.ts";
import { replay, replayFile } from "../../../src/replay.ts";
import { moveHorizon } from "../../support/horizon.ts";
import { mended, serveUntil, type RouteParts, type Shop } from "../shop.ts";

/** The consumer "ledger" applied the first. The second was discarded, the third was repaired, and both entries were purged. */
export const history = [
  { id: "good", amount: 5 },
  { id: "fraud", amount: 7_000 },
  { id: "typo", amount: 120_000 },
];

/** The rate limit of the destination "texts". */
export const textsLimit = { max: 100, maxPerTenant: 2, perMs: 6 * 3_600_000 };

/** Replays the history under a name, and returns all that was ever booked under that name. */
export async function rebuild(shop: Shop, of: string, consumer: string): Promise<string[]> {
  const folder = mkdtempSync(join(tmpdir(), "inbox-release-"));
  try {
    const from = join(folder, "history.ndjson");
    writeFileSync(from, history.map((line) => `${JSON.stringify(line)}\n`).join(""));
    await replay({
      consumer: shop.consumer(consumer, { format: formats.json({ idPath: "/id", producer: "shop" }) }),
      route: "main",
      policy: { kind: "rebuild", of, consumer },
      source: (route) => replayFile({ ...route, from }),
      ...mended,
    }).finished;
  } finally {
    rmSync(folder, { recursive: true });
  }
  return shop.booked(consumer);
}

/** Applies the stored webhooks of a route, and returns the id and the request of each. */
async function storedWebhooks(shop: Shop, consumer: string, parts: RouteParts): Promise<string[]> {
  const seen: string[] = [];
  await shop.admin.retryNow({ consumer });
  const declared = shop.consumer(consumer, {
    ...parts,
    webhook: { verify: false },
    handler: ({ id }, { request }) => void seen.push(`${id} ${request?.method} ${request?.url}`),
  });
  await serveUntil(declared, async () => (await shop.admin.countWaiting({ consumer })) === 0);
  return seen;
}

/** What the dumps of bdd1d3b9 and of all later releases also hold. */
export const sinceBdd1d3b9: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  async "cancelled and replaced effects"({ admin, store, request, send }) {
    const cancelled = ["cancelled", "by-operator"].map((id) => ({ destination: "reminders", id }));
    for (const effect of cancelled) await request({ ...effect, json: "first" });
    const effects = await send("reminders", 2);
    assert.deepEqual(effects.map((effect) => [effect.id, effect.json()]).sort(), [
      ["behind-cancelled", "first"],
      ["replaced", "second"],
    ]);
    assert.equal(await admin.countWaiting({ destination: "reminders" }), 0);
    const results = await effectResults(
      store,
      cancelled.map((effect) => ({ ...effect, producer: "shop" })),
    );
    assert.deepEqual(
      results.map((result) => result?.outcome),
      ["cancelled", "cancelled"],
    );
    assert.ok((await admin.decisions(1_000)).some(({ why }) => why === "paid in cash"));
  },
  async "a tenant that has used up its rate limit"({ admin, relayUntil, request }) {
    await request({ destination: "texts", id: "text-5", tenant: "acme" });
    await request({ destination: "texts", id: "text-6", tenant: "other" });
    const ids: string[] = [];
    const deliver = ({ id }: Effect) => (ids.push(id), Promise.resolve(sent()));
    const list = () => admin.listWaiting({ destination: "texts" });
    await relayUntil(
      { texts: { deliver, rateLimit: textsLimit } },
      async () => ids.length > 0 && (await list()).every(({ rateLimited }) => rateLimited),
    );
    const waiting = await list();
    assert.deepEqual(
      [ids, waiting.map(({ messageId }) => messageId).sort()],
      [["text-6"], ["text-3", "text-4", "text-5"]],
    );
  },
  async "decisions whose entries were purged, also under the consumer's new name"(shop) {
    assert.equal(await shop.admin.countQuarantine({ consumer: "ledger", status: "all" }), 0);
    for (const of of ["ledger", "books"]) {
      const consumer = `${of}-again`;
      assert.deepEqual(await rebuild(shop, of, consumer), ["good"]);
      assert.equal((await shop.entry({ consumer })).messageId, "typo");
    }
  },
  async "what a replay has applied, after its ids are deleted"(shop) {
    await moveHorizon(shop.store, "ledger-view");
    await shop.pool.query("delete from message where consumer = 'ledger-view' and message_id = 'good'");
    assert.deepEqual(await rebuild(shop, "ledger", "ledger-view"), ["good"]);
    assert.equal(await shop.admin.countQuarantine({ consumer: "ledger-view", messageId: "good" }), 0);
  },
  async "the payload of a repair that was applied"({ entry }) {
    const { repairedBody } = await entry({ consumer: "typos" });
    assert.equal(Buffer.from(repairedBody?.payload ?? []).toString(), '{"amount":12}');
  },
  async "encrypted malformed deliveries, one of which was retried"({ encrypted, withKeys, consumer }) {
    const seen: string[] = [];
    const note = ({ tenant, producer, id, key }: Message): void =>
      void seen.push([tenant, producer, id, key].join(" "));
    const format = formats.decoded(
      (body) => body.reverse(),
      formats.rabbitmq({ producer: (queue) => queue }),
    );
    const drain = (): Promise<unknown> =>
      consumer("decoded", { format, formerNames: ["orders"], handler: note }, withKeys).runDue({
        timeLimitMs: 120_000,
      });
    await drain();
    assert.deepEqual(seen, ["acme payments retried k"]);
    const admin = createAdmin({ store: encrypted });
    const [open] = await admin.listQuarantine({ consumer: "decoded" });
    await admin.decide("retry", open!.id, mended);
    await drain();
    assert.deepEqual(seen.slice(1), ["acme payments open k"]);
  },
  async "webhooks that were stored because they failed or had to wait"(shop) {
    assert.deepEqual(
      await storedWebhooks(shop, "builds", { format: "github", formerNames: ["http:github"] }),
      ["failed POST http://shop.test/github?team=7"],
    );
    assert.deepEqual(await storedWebhooks(shop, "invoices", { format: "stripe", formerNames: ["stripe"] }), [
      "evt_second POST http://shop.test/stripe?team=7",
      "evt_third POST http://shop.test/stripe?team=7",
    ]);
  },
  async "the schedule of a consumer"({ admin }) {
    const nightly = (await admin.status()).find(({ consumer }) => consumer === "nightly");
    assert.equal(nightly?.calledEveryMs, 6 * 3_600_000);
  },
};
