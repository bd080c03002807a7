import type { Store } from "./store.ts";
import type { Chain } from "./transaction/chain.ts";
import type { BeginOptions } from "./transaction/lane-transaction.ts";

/** Resolves with the function that gives the turn back. It may be called twice. */
type TakeTurn = (options: BeginOptions) => Promise<() => void>;

/** The same store, whose transactions each wait for a turn. They keep it until their end is answered, because even a COMMIT can wait for a lock. */
export function beginInTurn(store: Store, turn: TakeTurn): Store {
  return {
    ...store,
    async begin(name, options) {
      const giveBack = await turn(options);
      try {
        const tx = await store.begin.call(this, name, options);
        return {
          ...tx,
          commit: () => tx.commit().finally(giveBack),
          rollback: (reason) => tx.rollback(reason).finally(giveBack),
        };
      } catch (error) {
        giveBack();
        throw error;
      }
    },
  };
}

interface SharedTurn {
  readonly users: Set<object>;
  readonly giveBack: () => void;
}

/** Lets a transaction that follows a COMMIT on its connection share that transaction's turn, unless others are waiting for one. */
export function perConnection(turn: TakeTurn, isWanted: () => boolean): TakeTurn {
  const turns = new WeakMap<Chain, SharedTurn>();
  return async (options) => {
    const { chain } = options;
    if (chain === undefined) return turn(options);
    const last = turns.get(chain);
    const isShared = last !== undefined && last.users.size > 0 && chain.open && !isWanted();
    const own: SharedTurn = isShared ? last : { giveBack: await turn(options), users: new Set() };
    turns.set(chain, own);
    const user = {};
    own.users.add(user);
    return () => {
      if (own.users.delete(user) && own.users.size === 0) own.giveBack();
    };
  };
}
