import assert from "node:assert/strict";
import { inboxConsole } from "../../../src/console.ts";
import { versions } from "../../../src/index.ts";
import { payment, type Shop } from "../shop.ts";

/** What the dumps of 4b8679f and of all later releases also hold. */
export const since4b8679f: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  async "versions of entities"(shop) {
    const protect = versions({ entity: () => "sku-1", version: ({ id }) => id });
    for (const [id, outcome] of Object.entries({ 4: "superseded", 5: "duplicate", 6: "applied" }))
      assert.equal(await shop.outcome("prices", payment(id), { protect }), outcome);
  },
  async "the routes of the console"(shop) {
    const answer = inboxConsole({ store: shop.store, who: () => ({ name: "operator", may: "read" }) });
    const pages = [
      "",
      "problems",
      "entries",
      "entry/6",
      "waiting",
      "retention",
      "decisions",
      "style.css",
      "script.js",
    ];
    for (const page of [...pages, "message?consumer=desk&producer=shop&id=open"])
      assert.equal((await answer(new Request(`http://shop.test/${page}`))).status, 200, page);
    // A single result is shown at once.
    const found = await answer(new Request("http://shop.test/search?q=open"));
    const results = found.status === 303 ? found.headers.get("location") : await found.text();
    assert.match(results ?? "", /message\?consumer=desk&(amp;)?[^"]*id=open/);
  },
  async "kept results"(shop) {
    const copy = await shop
      .route("results", { keepResults: true, handler: () => "again" })
      .process(payment("result"));
    assert.deepEqual("result" in copy && copy.result, { invoice: 17 });
  },
};
