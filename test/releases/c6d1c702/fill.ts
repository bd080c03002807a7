import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { retryIn, type MessageHandler } from "../../../src/index.ts";
import { until } from "../../support/wait.ts";
import { mended, type Shop } from "../shop.ts";
import { ann, notNow, refusedConnection, type Fill } from "../writer/filling.ts";
import { openStall, post } from "./stall.ts";

const consumer = "stall";
const paused = { consumer, route: "paused" };

/** Fails for each webhook as the name of its route says. */
const stalling =
  ({ book }: Shop): MessageHandler =>
  (message, context) => {
    const { id } = message;
    if (["unstored-1", "failing-2", "overtaken-2"].includes(id)) return book(consumer)(message, context);
    if (id.startsWith("broken")) return context.tx.query("select missing from booked");
    if (id.startsWith("deferred")) return retryIn(3_600_000);
    if (!/^(outage|overtaken)/.test(id)) return notNow();
    return refusedConnection();
  };

/** Stores what the cases in this folder look for. */
export const fill: Fill = {
  async "the pause of a route"(shop) {
    await using stall = openStall(shop);
    // A route can be paused only after a process has reported it.
    await stall.runDue({ timeLimitMs: 120_000 });
    await shop.admin.pause(paused, ann("maintenance"));
  },
  async "stored webhooks in each state"(shop) {
    const { admin, booked } = shop;
    await using stall = openStall(shop, stalling(shop));
    await stall.start();
    for (const id of ["unstored-1", "paused-1", "paused-2"]) await post(stall, id);
    for (const key of ["abandoned", "abandoned-b", "exhausted", "copied", "deferred", "failing", "overtaken"])
      await post(stall, `${key}-1`);
    await until(
      async () => (await admin.listWaiting({ messageId: "failing-1" }))[0]?.code === "webhook-failing",
    );
    for (const id of ["failing-2", "overtaken-2"]) await post(stall, id);
    await until(
      () => booked(consumer),
      (ids) => ids.length === 3,
    );
    await admin.retryNow({ consumer, route: "abandoned" });
    await until(
      () => admin.countQuarantine({ consumer }),
      (count) => count === 3,
    );
    for (const id of [
      "outage-1",
      "outage-2",
      "broken-a-1",
      "broken-b-1",
      "broken-c-1",
      "broken-1",
      "broken-2",
    ])
      await post(stall, id);
    await stall.close();
    await admin.resume(paused, mended);
  },
  async "a killed replay"({ folder, command, writeConsumer }) {
    const sales = '{ format: "cloudevents", handler: () => process.kill(process.pid, "SIGKILL") }';
    writeConsumer("view.mjs", `name: "stall-view@1", routes: { sales: ${sales} }`);
    writeFileSync(
      join(folder, "sales.ndjson"),
      '{"specversion":"1.0","id":"sale","source":"shop","type":"sold"}\n',
    );
    const replay =
      "replay run view.mjs --projection stall-view@1 --source sales.ndjson --at-most 1 --by ann --why test";
    assert.equal(await command(...replay.split(" ")), "SIGKILL");
  },
};
