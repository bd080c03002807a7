import type { Store } from "./store.ts";
import type { Chain } from "./transaction/chain.ts";
import type { BeginOptions, LaneTransaction } from "./transaction/lane-transaction.ts";

/** Resolves with the function that gives the turn back. It may be called twice. */
type TakeTurn = (options: BeginOptions) => Promise<() => void>;

/**
 * The same store, whose transactions each wait for a turn, and give it back at their end. `untilSent`: they give it back as soon as their
 * COMMIT is on its way and the handler's statements have ended, so that the next transaction can follow on the same connection.
 */
export function beginInTurn(store: Store, turn: TakeTurn, untilSent = false): Store {
  return {
    ...store,
    async begin(name, options) {
      const giveBack = await turn(options);
      try {
        return inTurn(await store.begin.call(this, name, options), giveBack, untilSent);
      } catch (error) {
        giveBack();
        throw error;
      }
    },
  };
}

function inTurn(tx: LaneTransaction, giveBack: () => void, untilSent: boolean): LaneTransaction {
  // A statement that the handler has returned is sent together with COMMIT, and may still wait for a lock.
  let running = 0;
  let isSent = false;
  const ended = (): void => void (--running === 0 && isSent && giveBack());
  return {
    ...tx,
    query<Row>(statement: Parameters<LaneTransaction["query"]>[0]) {
      const answer = tx.query<Row>(statement);
      running++;
      answer.then(ended, ended);
      return answer;
    },
    commit() {
      const committed = tx.commit().finally(giveBack);
      isSent = untilSent;
      if (isSent && running === 0) giveBack();
      return committed;
    },
    rollback: (reason) => tx.rollback(reason).finally(giveBack),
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
