import { ignore, InboxError } from "../../errors.ts";
import type { ClaimTransaction } from "../../store/transaction/lane-transaction.ts";
import type { Doubtful } from "./known.ts";
import type { Batch, Item } from "../item.ts";
import type { VersionsProtection } from "../protection.ts";
import { readVersion, type EntityVersion } from "./read-version.ts";
import type { Claiming } from "./claiming.ts";
import type { Known } from "./known.ts";
import type { Message } from "../../message/message.ts";
import { showValue } from "../../util/show-value.ts";
import { publish } from "../../observe/events.ts";
import type { LaneContext } from "../lane-context.ts";

/**
 * For messages that carry a version: of those that `from` claims, compares the versions with the applied ones,
 * which the transaction then moves forward. The entities stay locked, so an older version is never applied
 * after a newer one.
 */
export function claimByVersion<Tx extends ClaimTransaction>(
  protect: VersionsProtection,
  from: Claiming<Tx>,
): Claiming<Tx> {
  /** The versions of the messages that run. */
  const versions = new Map<Item, EntityVersion>();
  /** The versions that were expected instead. */
  const gaps = new Map<Item, bigint>();

  return {
    async claim(context, tx, batch) {
      const claimed = await from.claim(context, tx, batch);
      const { readable, doubtful } = readVersions(protect, claimed.open);
      const applied = await appliedVersions(tx, [...readable.values()]);
      const past: Known[] = [];
      const later = new Set<Item>();
      const newest = new Map(applied);
      // A copy is a duplicate only until a newer version commits, so newer ones wait behind it.
      const copied = new Set<string>();
      for (const [item, own] of readable) {
        const name = nameOf(own);
        const [before, last] = [applied.get(name), newest.get(name)];
        if (before !== undefined && own.version <= before)
          past.push({ item, as: own.version === before ? "duplicate" : "superseded" });
        else if (last !== undefined && (own.version <= last || copied.has(name))) {
          later.add(item);
          if (own.version === last) copied.add(name);
        } else {
          versions.set(item, own);
          if (protect.expectNext === true && last !== undefined && own.version !== last + 1n)
            gaps.set(item, last + 1n);
          newest.set(name, own.version);
        }
      }
      const open = claimed.open.filter((item) => versions.has(item) || later.has(item));
      return {
        ...claimed,
        open,
        later,
        known: [...claimed.known, ...past],
        doubtful: [...claimed.doubtful, ...doubtful],
      };
    },
    release: (tx, work) => from.release(tx, work),
    finish(tx, work) {
      const finished = from.finish(tx, work);
      if (work.ran.length === 0) return finished;
      const moves = new Map(work.ran.map((item) => [nameOf(versions.get(item)!), versions.get(item)!]));
      return Promise.all([finished, tx.moveEntities([...moves.values()])]).then(ignore);
    },
    committed(context, { ran }) {
      if (gaps.size === 0) return;
      for (const item of ran)
        if (gaps.has(item))
          reportGap(context, item.message, { ...versions.get(item)!, expected: gaps.get(item)! });
    },
  };
}

function readVersions(protect: VersionsProtection, batch: Batch) {
  const readable = new Map<Item, EntityVersion>();
  const doubtful: Doubtful[] = [];
  for (const item of batch) {
    const read = readVersion(protect, item.message);
    if (read instanceof InboxError) doubtful.push({ item, doubt: read });
    else readable.set(item, read);
  }
  return { readable, doubtful };
}

/** Locks the entities of these versions, and returns what is applied of each. */
async function appliedVersions(
  tx: ClaimTransaction,
  versions: readonly EntityVersion[],
): Promise<ReadonlyMap<string, bigint | undefined>> {
  const entities = new Map(versions.map((version) => [nameOf(version), version]));
  if (entities.size === 0) return new Map();
  const applied = await tx.lockEntities([...entities.values()]);
  return new Map([...entities.keys()].map((name, i) => [name, applied[i]]));
}

// A tenant never contains NUL.
const nameOf = ({ tenant, entity }: EntityVersion): string => `${tenant}\0${entity}`;

/** Reports that versions before an applied one never came. */
export function reportGap(
  { name: { consumer }, settings: { log } }: LaneContext,
  message: Message,
  { entity, version, expected }: EntityVersion & { readonly expected: bigint },
): void {
  publish("version-gap", { consumer, message, entity, expected, got: version });
  const text = `Consumer ${showValue(consumer)} applied version ${version} of ${showValue(entity, 200)}, and expected ${expected}.`;
  log.repeated("warn", "version gap", text);
}
