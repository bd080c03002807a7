// Some ids of release 0.6.0 include the time of sending, so a copy that is sent later has another id. They stay, because the ledger
// has them. Instead, the first copy notes its id under a name that all copies have, and the later copies take that id.
import { copyIdentityOf } from "../../message/copy-name.ts";
import { identityDigest } from "../../message/identity.ts";
import { query } from "../../store/connection.ts";
import type { Claim } from "../../store/ledger/claim.ts";
import { findKnown } from "../../store/ledger/find-known.ts";
import { ignoredClaim } from "../../store/ledger/ignored.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { beginIgnoring } from "./pass-ignored.ts";
import { changeId } from "./second-id.ts";

/** Whether the copies of a message may have different ids. */
export const hasCopyName = ({ message }: Item): boolean => copyIdentityOf(message) !== undefined;

/**
 * Gives items the ids of their first copies. A note is a row like that of an ignored copy. It does not say that anything was applied, so
 * it has a transaction of its own, and a crash after that loses nothing.
 */
export async function takeFirstIds(context: LaneContext, batch: Batch): Promise<void> {
  const notes = new Map(batch.filter(hasCopyName).map((item) => [item, noteOf(context, item)]));
  const firstIds = await writeNotes(context, [...notes.values()]);
  const later = [...notes].filter(([{ id }, { digest }]) => firstIds.get(digest) !== id);
  if (later.length === 0) return;
  // Release 0.6.0 may have taken a later copy under that copy's own id.
  const known = await findKnown(
    { rows: (sql, values) => query(context.store, sql, values) },
    later.map(([{ digest }]) => digest),
  );
  for (const [item, { digest }] of later)
    if (!known.has(item.digest)) changeId(context, item, firstIds.get(digest)!);
}

const noteOf = ({ name }: LaneContext, { tenant, producer, id, message }: Item): Claim =>
  ignoredClaim({
    digest: identityDigest(name.consumer, copyIdentityOf(message)!),
    tenant,
    producer,
    id,
    fingerprint: { mode: "b", digest: "" },
  });

/** Writes the notes that the ledger lacks. Resolves with the id in each note, by its digest. */
async function writeNotes(context: LaneContext, notes: readonly Claim[]): Promise<Map<string, string>> {
  const firsts = new Map(notes.toReversed().map((note) => [note.digest, note]));
  const ids = new Map([...firsts].map(([digest, { id }]) => [digest, id]));
  const tx = await beginIgnoring(context);
  try {
    // In one order, so that two processes cannot deadlock.
    const { notNew } = await tx.claim([...firsts.keys()].sort().map((digest) => firsts.get(digest)!));
    await tx.commit();
    for (const { digest, seen } of notNew) if (seen !== undefined) ids.set(digest, seen.id);
    return ids;
  } catch (error) {
    await tx.rollback(error);
    throw error;
  }
}
