/** A registered symbol, because a process may load two copies of the package. */
const replacement: unique symbol = Symbol.for("transactional-inbox.replacement") as never;

interface Watching<Method> {
  readonly [replacement]?: { readonly watcher: Method; readonly original: Method };
}

/** Returns `watcher`, with a note of the method that it replaces. */
export const replacing = <Method extends object>(original: Method, watcher: Method): Method =>
  Object.assign(watcher, { [replacement]: { watcher, original } });

/**
 * Returns a method as it was before the inbox watched it. The inbox takes its own connections with that. A program's wrapper around
 * the watcher must still run, although a `Proxy` shows the watcher's note as its own.
 */
export function unwatched<Method extends object>(method: Method): Method {
  const note = (method as Watching<Method>)[replacement];
  return note?.watcher === method ? note.original : method;
}
