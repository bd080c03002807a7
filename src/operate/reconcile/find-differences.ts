import { createIdentityDigest } from "../../message/identity.ts";
import { bucketOf } from "../../store/reconcile/bucket-sums.ts";
import { findReceived } from "../../store/reconcile/find-received.ts";
import { readApplied, type AppliedFilter } from "../../store/reconcile/read-applied.ts";
import { DigestSet } from "../digest-set.ts";
import { differenceKinds, differenceOf, type Difference, type DifferenceKind } from "./difference.ts";
import { messagesOf, type Span } from "./read-list.ts";
import type { ReconcileOptions } from "./reconcile.ts";
import type { SentMessage, SentReading } from "./sent.ts";

const lookupSize = 2_000;
const lookupBytes = 16 * 1024 * 1024;

/** What a comparison has found so far. */
interface Found {
  repeated: number;
  applied: number;
  ignored: number;
  atEdge: number;
  readonly differences: Record<DifferenceKind, number>;
}

/** What is compared. An applied message is only extra if `isCertain` holds for its time. */
interface Sides {
  readonly reading: SentReading;
  readonly span: Span;
  /** The consumer's name, and its former names. */
  readonly names: readonly string[];
  /** Since when the consumer has all ids of a producer. `Infinity` if it may not keep them. */
  readonly keptSince: (producer: string) => number;
  readonly filter: AppliedFilter;
  readonly isCertain: (time: number) => boolean;
}

/** Compares the messages of each group of buckets one by one. */
export async function findDifferences(
  { store, consumer, onDifference }: ReconcileOptions,
  { reading, span, names, keptSince, filter, isCertain }: Sides,
  groups: readonly Uint8Array[],
): Promise<Found> {
  const differences = Object.fromEntries(differenceKinds.map((kind) => [kind, 0])) as Found["differences"];
  const found: Found = { repeated: 0, applied: 0, ignored: 0, atEdge: 0, differences };

  async function report(difference: Difference): Promise<void> {
    differences[difference.kind] += 1;
    await onDifference?.(difference);
  }

  /** Compares the sent messages of some buckets with what the consumer has of them. Resolves with their digests. */
  async function compareSent(buckets: Uint8Array): Promise<DigestSet> {
    const digestOf = createIdentityDigest(consumer);
    const known = new DigestSet();
    let batch: (readonly [digest: string, message: SentMessage])[] = [];
    let bytes = 0;
    async function lookUp(): Promise<void> {
      const digests = batch.map(([digest]) => digest);
      const received = [...(await findReceived(store, digests))];
      for (const formerDigestOf of names.slice(1).map(createIdentityDigest)) {
        const formers = batch.map(([, message]) => formerDigestOf(message));
        for (const [at, row] of (await findReceived(store, formers)).entries()) received[at] ??= row;
      }
      for (const [at, [, message]] of batch.entries()) {
        const row = received[at];
        if (row === "ignored") found.ignored += 1;
        const difference = row === "ignored" ? undefined : differenceOf(message, row, span.settledBefore);
        if (difference === undefined || difference.kind === "unchecked") found.applied += 1;
        const sentAt = message.time ?? span.since?.getTime() ?? -Infinity;
        const mayLackId = row === undefined && sentAt < keptSince(message.producer);
        if (difference) await report(mayLackId ? { ...difference, kind: "unchecked" } : difference);
      }
      batch = [];
      bytes = 0;
    }
    for await (const [message, place] of messagesOf(reading, span)) {
      const digest = digestOf(message);
      if (buckets[bucketOf(digest)] !== 1) continue;
      if (!known.add(digest)) found.repeated += 1;
      if (place === "inside") batch.push([digest, message]);
      bytes += message.payload?.length ?? 0;
      if (batch.length >= lookupSize || bytes >= lookupBytes) await lookUp();
    }
    await lookUp();
    return known;
  }

  /**
   * Finds applied messages that are not in the list. A list without times cannot be read beyond its edges, so what was applied near them may be
   * in the next list. What was sent after the list was read is in no list yet.
   */
  async function findExtra(buckets: Uint8Array, known: DigestSet): Promise<void> {
    for await (const rows of readApplied(store, filter, buckets)) {
      for (const { digest, ...message } of rows) {
        if (known.has(digest)) continue;
        if (isCertain(message.appliedAt.getTime()))
          await report({ kind: "extra", ...message, sentAt: undefined, entry: undefined });
        else found.atEdge += 1;
      }
    }
  }

  for (const buckets of groups) await findExtra(buckets, await compareSent(buckets));
  return found;
}
