import { randomUUID } from "node:crypto";
import { createLog } from "../../../src/observe/log.ts";
import { outboxCalls } from "../../../src/outbox/outbox-calls.ts";
import type { Operations } from "./message-operations.ts";

/** Timers. They stay in the table, so that the cleanup has rows to look at. */
export const timerOperations: Operations = {
  "set a timer, move it, cancel it and set it again": async ({ store, inTransaction }) => {
    const outbox = outboxCalls({
      producer: "clinic",
      headers: undefined,
      log: createLog(),
      check: {
        destination: () => undefined,
        isRoute: () => true,
        body: (one) => ({ ...one, mayBePassed: true }),
      },
      calledBy: () => ({ consumer: "clinic", cause: randomUUID() }),
      place: (_tx, effects) => Promise.resolve([{ store, given: effects, effects }]),
    });
    const target = { destination: "timers", id: "visit/17" };
    const set = () =>
      inTransaction((tx) =>
        outbox.setTimer(tx, { ...target, json: {}, notBefore: new Date(Date.now() + 3_600_000) }),
      );
    const cancel = () => inTransaction((tx) => outbox.cancel(tx, target));
    await set();
    await set();
    const first = await cancel();
    await set();
    return [first, await cancel()];
  },
};
