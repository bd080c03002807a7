import type { LogNotes } from "../../store/logs/settled-records.ts";
import { answerWithin } from "../../util/within.ts";
import { withdraw } from "../outage/withdrawn.ts";
import type { Source } from "../source.ts";

const answerMs = 10_000;

/**
 * Stores how far the source's logs are settled. If another database server has taken over, the source reads again what that may
 * lack. Rejects if the database is away.
 */
export async function noteLogs(notes: LogNotes, source: Source): Promise<void> {
  if (source.settledRecords === undefined) return;
  // A broker that does not answer must not hide a failover.
  const answer = Promise.resolve(source.settledRecords());
  const records = await answerWithin(answer, answerMs, "what is settled").catch(() => []);
  const { history, behind } = await notes.note(records);
  withdraw(source.readAgain?.(behind ? undefined : history) ?? []);
}
