import assert from "node:assert/strict";
import { test } from "node:test";
import { Acknowledgements } from "../../../src/inbox/run/acknowledgements.ts";
import type { Delivery, Source } from "../../../src/inbox/source.ts";
import type { Log } from "../../../src/observe/log.ts";

test("an outcome that comes while the source settles others reaches it too", async () => {
  const told: string[] = [];
  const source: Pick<Source, "name" | "settle"> = {
    name: "memory",
    async settle(settlements) {
      told.push(...settlements.map(([, { kind }]) => kind));
      if (told.length === 1) acknowledgements.add({} as Delivery, { outcome: "failed", settle: "retry" });
    },
  };
  const acknowledgements = new Acknowledgements(source as Source, {} as Log);
  acknowledgements.add({} as Delivery, { outcome: "applied", settle: "ack" });
  await acknowledgements.sent();
  assert.deepEqual(told, ["ack", "retry"]);
});
