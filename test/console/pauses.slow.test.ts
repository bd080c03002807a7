import assert from "node:assert/strict";
import test from "node:test";
import { inboxConsole } from "../../src/console.ts";
import { defineConsumer, quarantine, sent } from "../../src/index.ts";
import { recordPartPause } from "../../src/store/queue/part-pauses.ts";
import { message, quietly, shop } from "../consumer/support.ts";
import { manySchemas } from "../history/erase-support.ts";
import { until } from "../support/wait.ts";

for (const schemas of [{}, manySchemas])
  test(`the first page shows each pause, whatever else is wrong, with ${"schemas" in schemas ? "many schemas" : "one schema"}`, async (t) => {
    const { admin, store, options, closing } = await shop(t, "schemas" in schemas ? ["a"] : []);
    const route = { handler: () => quarantine("no account") };
    const parts = {
      routes: { orders: route, refunds: route },
      destinations: { mail: { deliver: () => sent() } },
    };
    const consumer = closing(defineConsumer({ ...options, ...schemas, ...parts }));
    await consumer.start(quietly);
    await consumer.route("orders").process({ ...message("1"), tenant: "a" });
    await until(async () => (await admin.routes()).length === 2);
    const decider = { by: "ann", why: "<wrong> amounts" };
    for (const route of ["orders", "refunds"]) await admin.pause({ consumer: "shop", route }, decider);
    await recordPartPause(store, { kind: "pause", part: { destination: "mail" } }, decider);
    await admin.pause("shop", decider);
    const pages = inboxConsole({ consumer, who: () => ({ name: "bob", may: "read" }) });
    const page = await (await pages(new Request("http://localhost/"))).text();
    assert.deepEqual(page.match(/(?<=>)[^<>]* is paused/g)?.sort(), [
      "The destination mail is paused",
      "The route orders of shop is paused",
      "The route refunds of shop is paused",
      "shop is paused",
    ]);
    assert.doesNotMatch(page, /<wrong>|Resume/);
  });
