// Only the latest run of a timer runs. A header leads from a run's message to its timer, so that no other message needs that check.
import type { Message } from "./message.ts";

/** It holds the digest of the timer. Each run of a timer that `setTimer` has set has it. */
export const timerHeader = "inbox-timer";

/** Returns the digest of the timer whose run a message is, if any. Only a consumer's own outbox has producers that begin with `>`. */
export function timerOf({ producer, headers }: Pick<Message, "producer" | "headers">): string | undefined {
  const digest = producer.startsWith(">") ? headers[timerHeader] : undefined;
  return digest !== undefined && /^[0-9a-f]{32}$/.test(digest) ? digest : undefined;
}

/** A handler may pass on its message's headers, but the new effect is not a run of that timer. */
export function withoutTimer(headers: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const { [timerHeader]: _, ...others } = headers;
  return others;
}
