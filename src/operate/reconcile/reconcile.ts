import { randomBytes } from "node:crypto";
import { invalidOption, type InboxError } from "../../errors.ts";
import { checkConsumer } from "../../message/check-name.ts";
import { bucketCount, sameBucket } from "../../store/reconcile/bucket-sums.ts";
import { appliesWithoutIds, sumApplied } from "../../store/reconcile/read-applied.ts";
import { databaseTime } from "../../store/replay/find-records.ts";
import { homeOf } from "../../store/many-schemas/home.ts";
import { lineageOf } from "../../store/replay/find-decisions.ts";
import { horizonOf, listRetention } from "../../store/retention/list-retention.ts";
import type { Store } from "../../store/store.ts";
import {
  aFunction,
  anything,
  aText,
  aWholeNumber,
  checkOptions,
  mustBe,
} from "../../util/options/option-rules.ts";
import { timeFields } from "../admin-fields.ts";
import type { Difference, DifferenceKind } from "./difference.ts";
import { findDifferences } from "./find-differences.ts";
import { isWithin, shift, surveyList, type Span } from "./read-list.ts";
import type { SentSource } from "./sent.ts";

export interface ReconcileOptions {
  /** `postgres(pool)` with the tables of the consumer. */
  readonly store: Store;
  /** The consumer whose applied messages are compared. */
  readonly consumer: string;
  /** What was sent: `sentFile`, `sentQuery` or `sentInbox`. */
  readonly sent: SentSource;
  /** Applied messages of these producers are extra if they are not in the list. Default: the producers in the list, so give this if it can be empty. */
  readonly producers?: readonly string[] | undefined;
  /** Only applied messages of this tenant can be extra. Default: those of all tenants. */
  readonly tenant?: string | undefined;
  /** The start of the time span that is compared. Default: everything. */
  readonly since?: Date | undefined;
  /** The end of the time span, not part of it. Default: `marginMs` ago, by the clock of the consumer's database. */
  readonly until?: Date | undefined;
  /**
   * How far the producer's clock may be off, plus how long a message may be on its way, in milliseconds. Messages that were sent this long
   * before or after the span are read as well, so that none at its edges is called extra. Younger messages are not called missing. Default
   * 300,000 (five minutes).
   */
  readonly marginMs?: number | undefined;
  /** Called for each difference, one after another. The comparison waits for the promise that it returns. */
  readonly onDifference?: ((difference: Difference) => void | Promise<void>) | undefined;
}

/** What a comparison found. */
export interface ReconcileReport {
  /** The consumer whose applied messages are compared. */
  readonly consumer: string;
  /** The name of the list of sent messages. */
  readonly sentBy: string;
  /** The producers whose messages were compared. */
  readonly producers: readonly string[];
  /** The start of the time span, if it has one. */
  readonly since: Date | undefined;
  /** The end of the time span. */
  readonly until: Date;
  /** How far clocks may differ, plus how long a message takes, in milliseconds. */
  readonly marginMs: number;
  /** Whether payloads were compared, or only ids. */
  readonly payloads: boolean;
  /** Messages in the list that were sent in the span, with copies. */
  readonly sent: number;
  /** Copies in the list, as far as messages were compared one by one. */
  readonly repeated: number;
  /** Messages that were sent in the span and are applied. */
  readonly applied: number;
  /** Those of `applied` that came only as copies that no handler took. Missing if there are none. */
  readonly ignored?: number | undefined;
  /** How many differences of each kind were found. */
  readonly differences: Readonly<Record<DifferenceKind, number>>;
  /** Applied messages that are not in the list, but too close to an edge of the span to be called extra. */
  readonly atEdge: number;
  /** How many of the 65,536 buckets differ. */
  readonly differingBuckets: number;
}

/**
 * Compares what was sent with what a consumer has applied. Sums over buckets show where nothing differs without moving a row. Only the other
 * buckets are compared one by one. Writes nothing. Needs two connections if the list comes from the same pool. `maxDigests`: how many sent
 * messages are compared at once, at 32 to 64 bytes each. If more differ, the list is read again.
 */
export async function reconcile(options: ReconcileOptions, maxDigests = 1_000_000): Promise<ReconcileReport> {
  checkOptions("reconcile: ", options, {
    store: anything,
    consumer: anything,
    sent: anything,
    producers: mustBe("a list of names", Array.isArray),
    tenant: aText,
    ...timeFields,
    marginMs: aWholeNumber(0, 366 * 86_400_000),
    onDifference: aFunction,
  });
  const { store, consumer, sent, since, tenant, marginMs = 300_000 } = options;
  checkConsumer("consumer", consumer);
  const settledBefore = (await databaseTime(store)).getTime() - marginMs;
  const until = options.until ?? new Date(settledBefore);
  if (since !== undefined && since >= until)
    throw wrong("since", `before until (${until.toISOString()})`, since.toISOString());
  const reading = await sent.open();
  try {
    const span: Span = { since, until, marginMs, settledBefore };
    const salt = randomBytes(16);
    const list = await surveyList(reading, options, span, salt);
    if (list.producers.length === 0)
      throw wrong("producers", "given if the list is empty, to know which messages would be extra", "none");
    const filter = { consumer, producers: list.producers, tenant };
    const wide = { ...filter, since: shift(since, -marginMs), until: shift(until, marginMs) };
    const appliedSums = await sumApplied(store, wide, { salt, payloads: list.payloads });
    let appliedAlike = 0;
    const differing: number[] = [];
    for (let bucket = 0; bucket < bucketCount; bucket++) {
      if (sameBucket(list.sums, appliedSums, bucket)) appliedAlike += list.inSpan[bucket]!;
      else differing.push(bucket);
    }
    const certain = list.timed ? span : { since: shift(since, marginMs), until: shift(until, -marginMs) };
    const isCertain = (time: number): boolean => isWithin(time, certain) && time < settledBefore;
    const [names = []] = await lineageOf(store, consumer, (await homeOf(store, consumer))?.store);
    const windows = await Promise.all(names.map((name) => listRetention(store, name)));
    const keepsIds =
      store.routes?.[0]?.consumer === consumer
        ? !store.routes.some(({ keepsNoIds }) => keepsNoIds)
        : !(await appliesWithoutIds(store, consumer));
    const keptSince = (producer: string): number =>
      keepsIds ? Math.max(...windows.map((rows) => horizonOf(rows, producer))) : Infinity;
    const sides = { reading, span, names, keptSince, filter: { ...filter, since, until }, isCertain };
    const found = await findDifferences(options, sides, groupsOf(differing, list.sums.counts, maxDigests));
    found.applied += appliedAlike;
    const { producers, payloads, sent: count } = list;
    const asked = { consumer, sentBy: sent.name, producers, since, until, marginMs, payloads };
    const { ignored, ...counts } = found;
    return {
      ...asked,
      sent: count,
      ...counts,
      ...(ignored > 0 && { ignored }),
      differingBuckets: differing.length,
    };
  } finally {
    await reading.close();
  }
}

/** The buckets that differ, in groups with at most `limit` sent messages, or with a single bucket. Each group has a 1 for each of its buckets. */
function groupsOf(differing: readonly number[], counts: Uint32Array, limit: number): readonly Uint8Array[] {
  const groups: Uint8Array[] = [];
  let sent = Number.POSITIVE_INFINITY;
  for (const bucket of differing) {
    const count = counts[bucket]!;
    if (sent + count > limit) {
      groups.push(new Uint8Array(bucketCount));
      sent = 0;
    }
    groups.at(-1)![bucket] = 1;
    sent += count;
  }
  return groups;
}

const wrong = (field: string, rule: string, value: string): InboxError =>
  invalidOption(`${field} must be ${rule}; got ${value}.`);
