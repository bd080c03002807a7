import { EventEmitter } from "node:events";

/** What the server has told an ORM's client about its transaction. */
export interface Overheard {
  /** Whether the transaction is open, and no statement has failed. */
  untroubled(): boolean;
  /** The server's answer to the statement that ended the transaction: `COMMIT` or `ROLLBACK`. */
  end(): string | undefined;
  /** Whether the last thing that the server sent is an error. The client rejects a statement before it reads the state that follows. */
  justRefused(): boolean;
  /** Whether the transaction has had a savepoint. */
  nested(): boolean;
  /** Closes the connection, unless the transaction has ended. The server then rolls back, and the ORM's pool drops the client. */
  close(): void;
  /** Call it when the ORM has given the client back. Closes the connection if the ORM has left the transaction open. */
  stop(): void;
}

/** Listens to a client of `pg` in a transaction, which saves asking the server. Returns `undefined` for anything else. */
export function overhear(client: object | undefined): Overheard | undefined {
  const { connection } = (client ?? {}) as { readonly connection?: unknown };
  if (!(connection instanceof EventEmitter)) return undefined;
  let troubled = false;
  let justRefused = false;
  let nested = false;
  let last: string | undefined;
  let end: string | undefined;
  const trouble = (): void => {
    troubled = true;
    last = undefined;
  };
  const listeners = Object.entries({
    errorMessage() {
      justRefused = true;
      trouble();
    },
    error: trouble,
    end: trouble,
    commandComplete({ text }: { readonly text: string }) {
      last = text;
      nested ||= text === "SAVEPOINT";
    },
    // Only the first end counts: the client may then be in someone else's transaction.
    readyForQuery({ status }: { readonly status: string }) {
      justRefused = false;
      if (status === "I") end ??= last ?? "ROLLBACK";
    },
  });
  for (const [event, listener] of listeners) connection.prependListener(event, listener);
  const close = (): void => {
    // Not `client.end()`: it emits no error, so the pool would hand the client out again.
    if (end === undefined) (connection as { stream?: { destroy(): void } }).stream?.destroy();
  };
  const stop = (): void => {
    for (const [event, listener] of listeners) connection.off(event, listener);
    close();
  };
  return {
    untroubled: () => !troubled && end === undefined,
    end: () => end,
    justRefused: () => justRefused,
    nested: () => nested,
    close,
    stop: () => (justRefused && end === undefined ? void connection.once("readyForQuery", stop) : stop()),
  };
}
