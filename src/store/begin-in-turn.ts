import type { Store } from "./store.ts";
import type { BeginOptions, LaneTransaction } from "./transaction/lane-transaction.ts";

/**
 * The same store, whose transactions each wait for a turn, and give it back at their end. `untilSent`: they give it back as soon as their
 * COMMIT is on its way and the handler's statements have ended, so that the next transaction can follow on the same connection.
 */
export function beginInTurn(
  store: Store,
  turn: (options: BeginOptions) => Promise<() => void>,
  untilSent = false,
): Store {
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
  // Returned statements, effects and the history are sent together with COMMIT, and may still wait for a lock.
  let running = 0;
  let isSent = false;
  const ended = (): void => void (--running === 0 && isSent && giveBack());
  function counted<Answer>(answer: Promise<Answer>): Promise<Answer> {
    running++;
    answer.then(ended, ended);
    return answer;
  }
  const { bundleEffects } = tx;
  return {
    ...tx,
    query: <Row>(statement: Parameters<LaneTransaction["query"]>[0]) => counted(tx.query<Row>(statement)),
    keepHistory: (statement) => counted(tx.keepHistory(statement)),
    bundleEffects: bundleEffects && ((effects) => counted(bundleEffects(effects))),
    sendEffects: async (effects) => ({ conflict: counted((await tx.sendEffects(effects)).conflict) }),
    commit() {
      const committed = tx.commit().finally(giveBack);
      isSent = untilSent;
      if (isSent && running === 0) giveBack();
      return committed;
    },
    rollback: (reason) => tx.rollback(reason).finally(giveBack),
  };
}
