import type { LogPosition } from "../../store/logs/log-position.ts";
import { ownsLog } from "../../store/logs/own-log.ts";
import type { Item } from "../item.ts";
import type { Claiming } from "./claiming.ts";
import type { Known } from "./known.ts";

/** Claims only messages whose log this process still owns, so that a previous owner never commits behind the new one. */
export const claimOwned = (claiming: Claiming): Claiming => ({
  ...claiming,
  async claim(context, tx, batch) {
    const lost = new Set<LogPosition | undefined>();
    const owners = [...new Set(batch.flatMap(({ owner }) => owner ?? []))];
    await Promise.all(
      // Sorted, so that two transactions never wait for each other's logs.
      owners
        .sort((a, b) => (a.log < b.log ? -1 : 1))
        .map(async (owner) => {
          const { rows } = await tx.query(ownsLog(context.store.schema, context.name.consumer, owner));
          if (rows.length === 0) lost.add(owner);
        }),
    );
    const isLost = ({ owner }: Item): boolean => lost.has(owner);
    const known = batch.filter(isLost).map((item): Known => ({ item, as: "log-lost" }));
    if (known.length === batch.length) return { open: [], behind: new Set(), known, doubtful: [] };
    const owned = batch.filter((item) => !isLost(item));
    const claimed = await claiming.claim(context, tx, owned);
    return { ...claimed, known: [...claimed.known, ...known] };
  },
});
