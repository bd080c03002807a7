import { setTimeout as sleep } from "node:timers/promises";
import { descentOf } from "../message/descent.ts";
import { transaction, type StoreCore } from "../store/connection.ts";
import { detourIn } from "../store/many-schemas/detour-name.ts";
import { homeOf } from "../store/many-schemas/home.ts";
import { insertDecision, noteProgress, type Decider } from "../store/quarantine/decision.ts";
import { countKeys, type KeyGroup } from "../store/rekey/count-keys.ts";
import { encryptedTables, type RowOwner } from "../store/rekey/encrypted-tables.ts";
import { rekeyTable, type Rekeyed } from "../store/rekey/rekey-table.ts";
import { lineageOf } from "../store/replay/find-decisions.ts";
import { consumersIn } from "../store/retention/erase-found.ts";
import type { Resealer } from "../store/sealer.ts";

export interface RekeyRequest {
  readonly resealer: Resealer;
  readonly decider: Decider;
  /** Only counts. */
  readonly dryRun?: boolean | undefined;
  /** Only the rows of this consumer, because another one may lack the current key. Default: all rows. */
  readonly consumer?: string | undefined;
  /** The consumer's destinations. Their effects are its own, unless another consumer has requested them. */
  readonly destinations?: readonly string[] | undefined;
  /** Called after each commit, with counts of rows. */
  readonly onProgress?: ((done: number, total: number) => void) | undefined;
}

/** Rows of a table that need a key. A row with a payload under one key and an error under another counts for both. */
export interface KeyUse {
  readonly key: string;
  readonly table: string;
  readonly rows: number;
  /** `old`: the key is there, and is not the current one. `missing`: `byId` does not return it. */
  readonly state: "current" | "old" | "missing" | "other-consumer";
  /** With `other-consumer`: its name. */
  readonly consumer?: string | undefined;
}

/** What `rekey` has done in one schema. */
export interface RekeyResult extends Rekeyed {
  /** The keys that it has met, besides the current one. */
  readonly oldKeys: readonly string[];
  /** As counted after the last change. */
  readonly uses: readonly KeyUse[];
  /** Rows with a payload that was stored without a key. They stay as they are. */
  readonly unencrypted: number;
}

/** Before each pass. A process that still writes with an old key must not keep the command running forever. */
const waitsMs = [0, 0, 250, 1_000, 3_000];
/** After each transaction, it rests for this part of the time that the transaction took, which leaves room for live traffic. */
const rest = 0.5;

/** Encrypts the stored data of one schema again with the current key. It keeps no state, so a second run finishes a killed one. */
export async function rekey(store: StoreCore, request: RekeyRequest): Promise<RekeyResult> {
  const { resealer, decider, consumer, dryRun = false, onProgress } = request;
  const isOwn = await ownRows(store, request);
  const hasOld = new Map<string, boolean>();
  const takes = (owner: RowOwner, keyId: string): boolean => hasOld.get(keyId) === true && isOwn(owner);
  async function count(): Promise<readonly KeyGroup[]> {
    const groups = await countKeys(store);
    for (const keyId of groups.flatMap(({ keyIds }) => keyIds))
      if (keyId !== resealer.keyId) hasOld.set(keyId, await resealer.has(keyId));
    return groups;
  }

  let groups = await count();
  let [rekeyed, damaged] = [0, 0];
  let decision: string | undefined;
  for (const waitMs of dryRun ? [] : waitsMs) {
    const due = groups.filter((group) => group.keyIds.some((keyId) => takes(group, keyId)));
    const left = due.reduce((sum, { rows }) => sum + rows, 0);
    if (left <= damaged) break;
    const subject = { consumer, rekey: resealer.keyId, progress: { done: 0, left } };
    decision ??= await transaction(store, (tx) =>
      insertDecision(tx, decider, { kind: "repair", queue: consumer, subject }),
    );
    await sleep(waitMs);
    const total = rekeyed + left;
    damaged = 0;
    for (const table of encryptedTables()) {
      const own = due.filter((group) => group.table === table.name);
      const firstPage = own.reduce((page, group) => Math.min(page, group.firstPage), Infinity);
      const lastPage = own.reduce((page, group) => Math.max(page, group.lastPage), 0);
      let started = performance.now();
      for await (const part of rekeyTable(store, { table, firstPage, lastPage, resealer, takes })) {
        rekeyed += part.rekeyed;
        damaged += part.damaged;
        // Only the next count can tell that nothing is left.
        if (part.rekeyed > 0 && rekeyed < total)
          await noteProgress(store, decision, { done: rekeyed, left: total - rekeyed });
        onProgress?.(rekeyed, Math.max(rekeyed, total));
        await sleep(Math.min(rest * (performance.now() - started), 1_000));
        started = performance.now();
      }
    }
    groups = await count();
    const old = groups.filter((group) => isOwn(group) && group.keyIds.some((id) => id !== resealer.keyId));
    await noteProgress(store, decision, {
      done: rekeyed,
      left: old.reduce((sum, { rows }) => sum + rows, 0),
    });
  }

  function useOf(group: KeyGroup, key: string): KeyUse {
    const use = { key, table: group.table, rows: group.rows };
    if (key === resealer.keyId) return { ...use, state: "current" };
    if (!isOwn(group)) return { ...use, state: "other-consumer", consumer: group.producer ?? group.queue };
    return { ...use, state: hasOld.get(key) === true ? "old" : "missing" };
  }
  return {
    rekeyed,
    damaged,
    oldKeys: [...hasOld.keys()].sort(),
    uses: sumUses(groups.flatMap((group) => group.keyIds.map((key) => useOf(group, key)))),
    unencrypted: groups.reduce((sum, { plain }) => sum + plain, 0),
  };
}

/** Adds up the uses that differ only in their counts, and sorts them by key and table. */
export function sumUses(uses: readonly KeyUse[]): readonly KeyUse[] {
  const sums = new Map<string, KeyUse>();
  for (const use of uses) {
    const name = JSON.stringify([use.key, use.table, use.state, use.consumer]);
    sums.set(name, { ...use, rows: use.rows + (sums.get(name)?.rows ?? 0) });
  }
  return [...sums.keys()].sort().map((name) => sums.get(name)!);
}

/** A consumer also owns the rows of its former names, versions, corrections and detours. */
async function ownRows(
  store: StoreCore,
  { consumer, destinations = [] }: RekeyRequest,
): Promise<(owner: RowOwner) => boolean> {
  if (consumer === undefined) return () => true;
  const [names = []] = await lineageOf(store, consumer, (await homeOf(store, consumer))?.store);
  const consumers = new Set(await consumersIn(store));
  const isOwn = (name: string): boolean =>
    names.includes(name) ||
    names.includes(descentOf(name)?.name ?? name) ||
    names.includes(detourIn(name)?.consumer ?? name);
  return ({ queue, producer }) => {
    if (!queue.startsWith(">")) return isOwn(queue);
    // The last error that a relay has reported has no producer.
    if (producer === undefined || isOwn(producer)) return true;
    return destinations.includes(queue.slice(1)) && !consumers.has(producer);
  };
}
