// Only the latest run of a timer runs. A header leads from a run's message to its timer, so that no other message needs that check.

/** It holds the digest of the timer. Each run of a timer that `setTimer` has set has it. */
export const timerHeader = "inbox-timer";

/** A handler may pass on its message's headers, but the new effect is not a run of that timer. */
export function withoutTimer(headers: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const { [timerHeader]: _, ...others } = headers;
  return others;
}
