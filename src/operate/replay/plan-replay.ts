import { InboxError } from "../../errors.ts";
import { eventOf } from "../../message/copy-name.ts";
import { createIdentityDigest } from "../../message/identity.ts";
import type { Message } from "../../message/message.ts";
import { earliestTime, sentAt } from "../../message/sent-at.ts";
import {
  countApplied,
  databaseTime,
  findRecordsOf,
  type LedgerRecord,
} from "../../store/replay/find-records.ts";
import type { Home } from "../../store/many-schemas/home.ts";
import { horizonOf, listRetention, type RetentionRow } from "../../store/retention/list-retention.ts";
import type { Store } from "../../store/store.ts";
import { DigestSet } from "../digest-set.ts";
import { skipReason, type Chooser, type SkipReason } from "./choose.ts";
import { isLeftOut, type Confirmed } from "./confirmed.ts";
import { recall } from "./memory.ts";
import { watchSchemas } from "./missing-schema.ts";
import { watchTenants } from "./missing-tenant.ts";
import { replayTarget, type ReplayPolicy, type ReplayTarget } from "./policy.ts";
import { openForPlan, type ReplaySource } from "./replay-source.ts";
import { survey } from "./survey.ts";
import { hasPayload } from "../../message/same-payload.ts";

/** How many messages were applied by each handler version. */
export type ByVersion = Readonly<Record<string, number>>;

/** What a replay would do. Each message counts once, however many copies the source has. */
export interface ReplayPlan {
  /** The kind of the replay's policy. */
  readonly policy: ReplayTarget["kind"];
  /** The name under which messages would be processed. */
  readonly consumer: string;
  /** The original consumer. */
  readonly of: string | undefined;
  /** What happens to effects that the handler requests. */
  readonly effects: ReplayTarget["effects"];
  /** The source's name. */
  readonly source: string;
  /** Messages that the handler would get. */
  readonly wouldRun: number;
  /** Already applied under the replay's name. The version is `unknown` once the id is deleted. */
  readonly applied: ByVersion;
  /** Stored under the replay's name, and not applied. */
  readonly stored: number;
  /** Taken under the replay's name with another payload, or repaired for the original consumer. They would go to quarantine. */
  readonly conflicting: number;
  /** What the policy leaves out. */
  readonly skipped: Readonly<Record<SkipReason, number>>;
  /** What cannot be read as a message. It would go to quarantine. */
  readonly unreadable: number;
  /** Perhaps applied under the replay's name before their ids were deleted. They would go to quarantine. */
  readonly late: number;
  /** Further copies of messages. */
  readonly copies: number;
  /** How the source compares with the original consumer; `undefined` if there is none. */
  readonly original: OriginalSide | undefined;
}

export interface OriginalSide {
  /** Messages of the source that it has applied. */
  readonly applied: ByVersion;
  /** Messages of the source that it never took, or whose ids are deleted. */
  readonly unknown: number;
  /** Messages of the source that it has stored and not applied. */
  readonly stored: number;
  /** Messages of the source that it has applied with another payload. */
  readonly otherPayload: number;
  /**
   * Messages that it has applied and that are not in the source, so they cannot be replayed. It counts those of all routes, and those
   * outside the source's range. With `appliedBy`, it counts only those versions.
   */
  readonly withoutBody: number;
  /** Ids of messages that were sent before this may be deleted. The latest one, if producers have different windows. */
  readonly horizon: Date | undefined;
  /**
   * How many of the unknown messages were sent before the horizon. They may have been applied. A correction leaves them out, a rebuild and
   * a projection take them.
   */
  readonly beyondHorizon: number;
}

export interface ReplayPlanOptions {
  /** `postgres(pool)`. */
  readonly store: Store;
  /** Under which name messages are processed, and what happens to their effects. */
  readonly policy: ReplayPolicy;
  /** It is read to its end, and remembers nothing about that. */
  readonly source: ReplaySource;
  /** Takes the source's warnings, and those about decisions and ids that are no longer known. */
  readonly onWarning?: ((text: string) => void) | undefined;
  /** Goes on although the messages lack the tenant that the original's have. Default false. */
  readonly allowMissingTenant?: boolean | undefined;
  /** The schema `inbox`, if the consumer has many schemas. */
  readonly home?: Home | undefined;
  readonly allowDoubts?: boolean | undefined;
  readonly allowMissingSchema?: boolean | undefined;
}

/**
 * Reads a source and the ledger, and tells what a replay would do. Writes nothing. Rejects with `replay-refused` if the replay would be
 * refused, and with `source-failed` if the source cannot be read. It adds the messages that it counts to `confirmed`.
 */
export async function planReplay(options: ReplayPlanOptions, confirmed?: Confirmed): Promise<ReplayPlan> {
  const { store, source, home, onWarning, allowDoubts, allowMissingSchema } = options;
  const target = replayTarget(options.policy);
  const { choose, warnings, doubt } = await recall(store, target, { home });
  const tenants = options.allowMissingTenant === true ? undefined : await watchTenants(store, target.of);
  // A correction takes only what the original has applied, and that was in a schema.
  const schemas = target.kind === "compensate" ? undefined : watchSchemas(store, home);
  for (const warning of warnings) onWarning?.(warning);
  const { compare, own, skipped, original } = await startComparison(store, target, choose);
  const opened = await openForPlan(source, target.consumer);
  const seen = new DigestSet();
  const digestOf = createIdentityDigest(target.consumer);
  let unreadable = 0;
  let copies = 0;
  await survey(opened, target.consumer, {
    async messages(messages) {
      await tenants?.see(messages);
      const fresh = messages.filter((message) => seen.add(digestOf(eventOf(message))));
      copies += messages.length - fresh.length;
      schemas?.see(fresh);
      if (fresh.length > 0) await compare(fresh, confirmed);
      // The policy may leave out one copy of a message, and take another with the right payload.
      const rest = messages.filter((one) => confirmed?.has(one) === false && !fresh.includes(one));
      for (const [at, choice] of (rest.length === 0 ? [] : await choose(rest)).entries())
        if (!isLeftOut(choice) && !confirmed!.has(rest[at]!)) await compare([rest[at]!], confirmed);
    },
    unreadable: (more) => void (unreadable += more),
    warn: (text) => onWarning?.(text),
  });
  await tenants?.judge();
  const homeless = schemas?.missing();
  if (homeless !== undefined && allowMissingSchema !== true)
    throw new InboxError(
      "replay-refused",
      `${homeless} Migrate the missing schemas first. To leave these messages out, add --allow-missing-schema, or allowMissingSchema in code.`,
    );
  if (homeless !== undefined) onWarning?.(homeless);
  const inDoubt = doubt();
  if (inDoubt !== undefined && allowDoubts !== true)
    throw new InboxError(
      "replay-refused",
      `The replay may miss a decision. ${inDoubt} Take any message that must not be applied out of the source. To apply the rest, add ` +
        "--allow-doubts, or allowDoubts in code.",
    );
  if (inDoubt !== undefined) onWarning?.(inDoubt);
  const { kind: policy, consumer, of, effects } = target;
  const found = { ...own, skipped, unreadable, copies, original: of === undefined ? undefined : original };
  return { policy, consumer, of, effects, source: source.name, ...found };
}

type Counts<T> = {
  -readonly [Field in keyof T]: T[Field] extends ByVersion ? Record<string, number> : T[Field];
};

/** What was found so far. `compare` adds further messages of the source. */
interface Comparison {
  readonly compare: (messages: readonly Message[], confirmed?: Confirmed) => Promise<void>;
  readonly own: Counts<Pick<ReplayPlan, "wouldRun" | "applied" | "stored" | "conflicting" | "late">>;
  readonly skipped: Record<SkipReason, number>;
  readonly original: Counts<OriginalSide>;
}

async function startComparison(store: Store, target: ReplayTarget, choose: Chooser): Promise<Comparison> {
  const { consumer, of } = target;
  // What the original consumer applies later is on neither side.
  const before = await databaseTime(store);
  const applied = of === undefined ? {} : await countApplied(store, of, before);
  const isChosen = (version: string): boolean => target.appliedBy?.includes(version) ?? true;
  const originalRetention = of === undefined ? [] : await listRetention(store, of);
  const horizons = originalRetention.flatMap(({ horizon }) => horizon?.getTime() ?? []);
  const ownRetention = await listRetention(store, consumer);
  const own: Comparison["own"] = { wouldRun: 0, applied: {}, stored: 0, conflicting: 0, late: 0 };
  const skipped = { unknown: 0, stored: 0, "other-payload": 0, "other-version": 0 };
  const original: Comparison["original"] = {
    applied: {},
    unknown: 0,
    stored: 0,
    otherPayload: 0,
    // All of them, until the source has them.
    withoutBody: Object.entries(applied).reduce(
      (sum, [version, count]) => sum + (isChosen(version) ? count : 0),
      0,
    ),
    horizon: horizons.length === 0 ? undefined : new Date(Math.max(...horizons)),
    beyondHorizon: 0,
  };

  async function compare(messages: readonly Message[], confirmed?: Confirmed): Promise<void> {
    const choices = await choose(messages);
    const records = await findRecordsOf(store, { consumer }, messages);
    const originals = of === undefined ? [] : await findRecordsOf(store, { consumer: of, before }, messages);
    for (const [at, message] of messages.entries()) {
      const choice = choices[at]!;
      if (choice === "elsewhere") continue;
      if (of !== undefined) countOriginal(message, originals[at]);
      const { wouldRun } = own;
      if (choice === "repaired-and-late" || (choice === "known-or-late" && records[at] === undefined))
        own.late++;
      else if (choice === "take" || choice === "known-or-late") countOwn(message, records[at]);
      else if (choice === "replayed") increase(own.applied, "unknown");
      else if (choice === "repaired") own.conflicting++;
      else skipped[choice]++;
      if (!isLeftOut(choice)) confirmed?.add(message, own.wouldRun > wouldRun);
    }
  }

  /** Counts a message by what the original consumer has of it. */
  function countOriginal(message: Message, record: LedgerRecord | undefined): void {
    const reason = skipReason(message, record, undefined);
    if (reason === "unknown") {
      original.unknown++;
      if (isBeyond(message, originalRetention)) original.beyondHorizon++;
    } else if (reason === "stored") original.stored++;
    else if (reason === "other-payload") original.otherPayload++;
    else increase(original.applied, record!.version);
    if (record?.appliedBefore === true && isChosen(record.version)) original.withoutBody--;
  }

  /** Counts a message by what the ledger has of it under the replay's name. */
  function countOwn(message: Message, record: LedgerRecord | undefined): void {
    if (record === undefined) {
      if (isBeyond(message, ownRetention)) own.late++;
      else own.wouldRun++;
    } else if (!record.payloads.some((payload) => hasPayload(message, payload))) {
      own.conflicting++;
    } else if (record.applied) increase(own.applied, record.version);
    else own.stored++;
  }

  return { compare, own, skipped, original };
}

/** Whether a message says that it was sent before the horizon of its producer. */
const isBeyond = (message: Message, rows: readonly RetentionRow[]): boolean =>
  (sentAt(earliestTime(message)) ?? Infinity) < horizonOf(rows, message.producer);

function increase(counts: Record<string, number>, version: string): void {
  counts[version] = (Object.hasOwn(counts, version) ? counts[version]! : 0) + 1;
}
