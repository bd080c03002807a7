import { setTimeout as sleep } from "node:timers/promises";
import type { Inbox } from "../../inbox/inbox.ts";
import type { Processed } from "../../inbox/outcome.ts";
import type { Received } from "../../message/message.ts";
import { delayAfter, type Delays } from "../../util/back-off.ts";

const delays: Delays = { delayMs: 100, factor: 1.5, maxDelayMs: 10_000, jitter: 0.2 };
/** About an hour. */
const mostTries = 400;

/**
 * Stores a webhook whose id another transaction holds, as soon as that one has ended. Nothing says that it will apply the webhook: its process
 * may be killed, or it may have another event with this id. Resolves with the last outcome.
 */
export async function storeWhenFree<Data>(
  inbox: Inbox<Data>,
  one: Received,
  source: string,
): Promise<Processed> {
  const leave = inbox.answers.inHand?.();
  try {
    for (let tries = 1; ; tries++) {
      await sleep(delayAfter(delays, tries, Math.random));
      const [kept] = await inbox.accept([one], { source });
      if (kept!.outcome !== "busy" || tries === mostTries) return kept!;
    }
  } finally {
    leave?.();
  }
}
