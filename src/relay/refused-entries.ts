import { awsEntriesOf } from "./aws-entries.ts";

/** How a function has answered the effects of its call. */
export interface Answered {
  /** With `sent` and the result in question. */
  readonly sent: number;
  /** With `again` or `refused`. */
  readonly unsent: number;
}

/** Whether an entry that AWS has refused may be among the effects that were answered as sent. */
export function hidesRefusedEntries(results: readonly unknown[], { sent, unsent }: Answered): boolean {
  let [accepted, refused, countsAccepted] = [0, 0, true];
  for (const result of results) {
    const entries = awsEntriesOf(result);
    if (entries === undefined) continue;
    accepted += entries.accepted ?? 0;
    refused += entries.refused;
    countsAccepted &&= entries.accepted !== undefined;
  }
  return refused > 0 && (unsent === 0 || (countsAccepted ? sent > accepted : refused > unsent));
}
