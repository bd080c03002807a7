import type { DriverConnection } from "./drivers/driver.ts";
import { doesNotAnswer } from "./many-schemas/silent-schemas.ts";
import type { Store } from "./store.ts";

/** A store for one user, who can give up on it. */
export interface CuttableStore {
  readonly store: Store;
  /** Closes all connections that are in use. So everything fails that waits for an answer, and nothing new begins. */
  readonly cut: () => void;
  /** Lets new things begin again. */
  readonly mend: () => void;
  /** How many connections are in use. */
  readonly inUse: () => number;
}

/** Without this, a schema or a statement that hangs would also keep those who want to stop. */
export function cuttableStore(store: Store): CuttableStore {
  const used = new Set<DriverConnection>();
  let isCut = false;
  const refuseIfCut = (): void => {
    if (isCut) throw doesNotAnswer(store.schema);
  };
  return {
    store: {
      ...store,
      async connect(timeoutMs) {
        refuseIfCut();
        const connection = await store.connect(timeoutMs);
        if (isCut) connection.release();
        refuseIfCut();
        used.add(connection);
        return {
          ...connection,
          release() {
            used.delete(connection);
            connection.release();
          },
          discard(reason) {
            used.delete(connection);
            connection.discard(reason);
          },
        };
      },
    },
    mend: () => void (isCut = false),
    inUse: () => used.size,
    cut() {
      isCut = true;
      for (const connection of used) connection.discard();
      used.clear();
    },
  };
}
