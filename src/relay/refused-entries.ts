// The batch calls of SQS, SNS, EventBridge, Kinesis and Firehose succeed, and report the entries that they have refused.
import { property } from "../message/property.ts";

/** How a function has answered the effects of its call. */
export interface Answered {
  /** With `sent` and the result in question. */
  readonly sent: number;
  /** With `again` or `refused`. */
  readonly unsent: number;
}

const lengthOf = (list: unknown): number => (Array.isArray(list) ? list.length : 0);

function entriesOf(result: unknown): { readonly accepted: number; readonly refused: number } {
  const first = (...names: readonly string[]): unknown =>
    names.map((name) => property(result, name)).find((value) => value !== undefined);
  const counted = Number(first("FailedEntryCount", "FailedRecordCount", "FailedPutCount") ?? 0);
  const all = lengthOf(first("Successful", "Entries", "Records", "RequestResponses"));
  return { accepted: all - counted, refused: counted + lengthOf(first("Failed")) };
}

/** Whether an entry that AWS has refused may be among the effects that were answered as sent. */
export function hidesRefusedEntries(results: readonly unknown[], { sent, unsent }: Answered): boolean {
  let [accepted, refused] = [0, 0];
  for (const result of results.filter((one) => property(one, "$metadata") !== undefined)) {
    const entries = entriesOf(result);
    accepted += entries.accepted;
    refused += entries.refused;
  }
  return refused > 0 && (unsent === 0 || sent > accepted);
}
