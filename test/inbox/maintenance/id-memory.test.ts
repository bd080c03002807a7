import assert from "node:assert/strict";
import test from "node:test";
import { IdMemory } from "../../../src/inbox/maintenance/id-memory.ts";
import { createMessage } from "../../../src/index.ts";
import { IdWatch } from "../../../src/observe/id-watch.ts";
import { createLog } from "../../../src/observe/log.ts";
import { reportUse } from "../../../src/store/retention/report-use.ts";
import { message, testInbox } from "../support.ts";

test("ids that change are noticed after a restart, and payloads that have always repeated are not", async (t) => {
  const { store } = await testInbox(t);
  let now = 0;
  /** One process, which gets each of 100 payloads under these ids. Resolves with the faults that it finds. */
  async function live(consumer: string, endings: readonly string[]): Promise<readonly string[]> {
    const faults = new Set<string>();
    const ids = new IdWatch(
      (fault) => faults.add(fault),
      () => now,
    );
    const memory = new IdMemory({ store, consumer, ids, log: createLog() });
    await reportUse(store, consumer, { retentionMs: Infinity, fromQueue: true });
    await memory.sync();
    for (let n = 0; n < 100; n++, now += 1_000) {
      for (const [i, ending] of endings.entries()) {
        const id = `receipt-${n}${ending}`;
        const one = {
          message: createMessage(message(id)),
          digest: id,
          fingerprint: { digest: String(n) },
          redelivered: false,
        };
        ids.saw(one, endings.indexOf(ending) < i ? "duplicate" : "applied");
      }
    }
    await memory.sync();
    return [...faults];
  }
  assert.deepEqual(await live("broken", ["a", "a"]), []);
  assert.deepEqual(await live("broken", ["a", "b"]), ["ids-changing"]);
  assert.deepEqual(await live("repeating", ["a", "b", "b"]), []);
  assert.deepEqual(await live("repeating", ["a", "b"]), []);
});
