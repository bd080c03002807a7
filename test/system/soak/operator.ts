import { createAdmin, InboxError } from "../../../src/index.ts";
import type { Store } from "../../../src/index.ts";
import { isDiscarded, type Payment } from "./books.ts";

const decider = { by: "soak", why: "a person looked at it" };

/** Decides about everything in quarantine, as people would. Counts what should not be there, by its code. */
export function createOperator(store: Store) {
  const admin = createAdmin({ store });
  const surprises: Record<string, number> = {};

  /** The broker may redeliver a payment after its repair. The inbox then refuses a second repair, and says to discard the entry. */
  async function repair(id: string, payment: Payment): Promise<void> {
    try {
      await admin.repair(id, { payload: JSON.stringify({ ...payment, kind: "plain" }) }, decider);
    } catch (error) {
      if (!(error instanceof InboxError && error.code === "already-applied")) throw error;
      await admin.decide("discard", id, decider);
    }
  }

  return {
    surprises,
    /** Resolves with how many entries were open. */
    async decide(): Promise<number> {
      const open = await admin.listQuarantine({ status: "open", limit: 100 });
      for (const { id, code } of open) {
        const entry = await admin.entry(id);
        const text = Buffer.from(entry?.body?.payload ?? "").toString();
        const payment = JSON.parse(text) as Payment | number;
        if (typeof payment === "object" && payment.kind === "wrong" && code === "handler-rejected") {
          if (isDiscarded(payment)) await admin.decide("discard", id, decider);
          else await repair(id, payment);
        } else {
          // Such as a message that several processes had in hand when they were killed.
          surprises[code] = (surprises[code] ?? 0) + 1;
          await admin.decide("retry", id, decider);
        }
      }
      return open.length;
    },
  };
}
