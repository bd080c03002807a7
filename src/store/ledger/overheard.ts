import { EventEmitter } from "node:events";

/** What the server has told an ORM's client about its transaction. */
export interface Overheard {
  /** Whether the transaction is open, and no statement has failed. */
  untroubled(): boolean;
  /** The server's answer to the statement that ended the transaction: `COMMIT` or `ROLLBACK`. */
  end(): string | undefined;
  stop(): void;
}

/** Listens to a client of `pg` in a transaction, which saves asking the server. Returns `undefined` for anything else. */
export function overhear(client: object | undefined): Overheard | undefined {
  const { connection } = (client ?? {}) as { readonly connection?: unknown };
  if (!(connection instanceof EventEmitter)) return undefined;
  let troubled = false;
  let last: string | undefined;
  let end: string | undefined;
  const trouble = (): void => {
    troubled = true;
    last = undefined;
  };
  const listeners = Object.entries({
    errorMessage: trouble,
    error: trouble,
    end: trouble,
    commandComplete: ({ text }: { readonly text: string }) => (last = text),
    // Only the first end counts: the client may then be in someone else's transaction.
    readyForQuery({ status }: { readonly status: string }) {
      if (status === "I") end ??= last ?? "ROLLBACK";
    },
  });
  for (const [event, listener] of listeners) connection.prependListener(event, listener);
  return {
    untroubled: () => !troubled && end === undefined,
    end: () => end,
    stop: () => listeners.forEach(([event, listener]) => connection.off(event, listener)),
  };
}
