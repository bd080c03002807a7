import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createAdmin, postgres } from "../../../src/index.ts";
import { keysOf } from "../../operate/rekey/support.ts";
import { until } from "../../support/wait.ts";
import { payment } from "../shop.ts";
import { ann, notNow, refusedConnection, type Fill } from "../writer/filling.ts";
import { openCounter, openDepot, sell } from "./depot.ts";

const rotatedKeys = `export const payloadKeys = {
  current: () => ({ id: "new", key: Buffer.alloc(32, "new") }),
  byId: (id) => (["new", "old"].includes(id) ? Buffer.alloc(32, id) : undefined),
};`;

const origin = { source: "parcels", position: "", topic: "parcel.packed" };

/** Stores what the cases in this folder look for. */
export const fill: Fill = {
  async "topics, a cancellation by filter, and rows that rekey has written"(shop) {
    const payloadKeys = keysOf("old");
    await using open = openDepot(shop, payloadKeys);
    for (const id of ["right", "wrong"]) await open.depot.route("parcels").process(payment(id, { origin }));
    await open.depot.route("parcels").accept(payment("waits", { origin }));
    const admin = createAdmin({ store: postgres(shop.pool, { payloadKeys }) });
    await admin.cancelMatching({ destination: "labels", text: "wrong" }, ann("wrong labels"), { atMost: 1 });
    writeFileSync(join(shop.folder, "keys.mjs"), rotatedKeys);
    // 3: the rows of other consumers keep their key.
    assert.equal(
      await shop.command("rekey", "--config", "keys.mjs", "--by", "ann", "--why", "the old key has leaked"),
      3,
    );
  },
  async "the file and line of an encrypted error"({ route, withKeys }) {
    await route("places", { handler: notNow, retry: { maxAttempts: 1 } }, withKeys).process(
      payment("thrown"),
    );
  },
  async "webhooks that were overtaken by another type, and by their own"(shop) {
    await using counter = openCounter(shop, (message, context) => {
      if (message.id.endsWith("-3")) return shop.book("counter")(message, context);
      return refusedConnection();
    });
    await counter.start();
    for (const id of ["a-paid-1", "a-paid-2", "a-voided-3", "b-paid-1", "b-paid-3"]) await sell(counter, id);
    await until(
      () => shop.booked("counter"),
      (ids) => ids.length === 2,
    );
    const states =
      "select distinct overtaken_as from waiting where queue = 'counter' and overtaken_as is not null";
    await until(async () => (await shop.pool.query(states)).rowCount === 2);
  },
};
