import { createInbox, migrate, postgres, type Handler } from "../../src/index.ts";
import { credit, creditAll, creditByTx } from "../contenders/inbox.ts";
import { keyOf } from "../contenders/memory-source.ts";
import { storedFirst } from "./stored-first.ts";

const inboxStored = (name: string, handler: Handler) =>
  storedFirst({
    name,
    atOnce: 500,
    async open({ schema, pool }) {
      await migrate(pool, { schema });
      const inbox = createInbox({ store: postgres(pool, { schema }), consumer: "accounting" });
      let work: ReturnType<typeof inbox.work> | undefined;
      return {
        store: (payments) =>
          inbox.accept(
            payments.map(({ id, payload }) => ({ producer: "payments", id, payload, key: keyOf(payload) })),
          ),
        work: async () => void (work = inbox.work(handler)),
        handled: () => work?.stats().outcomes.applied ?? 0,
        close: async () => work?.stop(),
      };
    },
  });

export const inboxStoredByTx = inboxStored("inbox, stored first", creditByTx);
export const inboxStoredStatements = inboxStored("inbox, stored first, returned statements", credit);
export const inboxStoredSet = inboxStored("inbox, stored first, one statement for a batch", creditAll);
