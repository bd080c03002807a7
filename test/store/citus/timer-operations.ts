import { randomUUID } from "node:crypto";
import { createLog } from "../../../src/observe/log.ts";
import { outboxCalls } from "../../../src/outbox/outbox-calls.ts";
import type { ChangeIn } from "../../../src/store/effects/cancel.ts";
import { holdBackMessage, liveSuffixes } from "../../../src/store/effects/timers.ts";
import { inSchema } from "../../../src/store/in-schema.ts";
import { accept } from "../../../src/store/queue/accept.ts";
import type { Operations } from "./message-operations.ts";

const removeSql = `
with gone as (delete from inbox.message m where m.digest = $1::text::uuid returning m.position)
delete from inbox.waiting w where w.position = any (array(select gone.position from gone))`;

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
    // A run that has become a message.
    const digest = randomUUID().replaceAll("-", "");
    const identity = { digest, tenant: "", producer: ">timers@clinic", id: "visit/18" };
    const content = {
      key: "visit",
      type: undefined,
      time: undefined,
      sentAt: undefined,
      headers: {},
      payload: null,
    };
    const fingerprint = { mode: "b", digest: "" } as const;
    await accept(store, { consumer: "clinic", handlerVersion: "1" }, 1_000, [
      { ...identity, ...content, fingerprint },
    ]);
    const held = await inTransaction(async (tx) => {
      const within: ChangeIn = { store, query: (text, values) => tx.query(text, [...values]) };
      await liveSuffixes(within, { timers: [digest], messages: [] });
      return holdBackMessage(within, [digest]);
    });
    await inTransaction((tx) => tx.query(inSchema(removeSql, store.schema), [digest]));
    return [first, await cancel(), held];
  },
};
