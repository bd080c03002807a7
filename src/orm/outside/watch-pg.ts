// Shows each handler the statements that it sends through any pool or client of pg. Other code pays for one or two lookups.
import { AsyncResource } from "node:async_hooks";
import type { OutsideWatch } from "../handler-task.ts";
import { textOf } from "../orm-kind.ts";
import { HeldStatements } from "./held-statements.ts";
import { outsideWatch, replaceInClass, unseen, type Method } from "./outside-watch.ts";

type Callback = (error: unknown) => void;

interface Submitted {
  handleError(error: unknown): void;
}

/** Watches the classes of this pool and of its clients. */
export function watchPg(pool: { readonly Client?: unknown }): void {
  replaceInClass(pool, "query", (query) => watchingQuery(query, "pool"));
  replaceInClass(pool, "connect", watchingConnect);
  // A release calls the next user's callback, and may open a connection. Neither belongs to the handler that has released.
  replaceInClass(
    pool,
    "_pulseQueue",
    (pulse) =>
      function (...args) {
        return outsideWatch() === undefined ? pulse.apply(this, args) : callUnseen(pulse, this, args);
      },
  );
  if (typeof pool.Client === "function") watchPgClient(pool.Client.prototype as object);
}

/** Watches the class of this client. An ORM may bring its own copy of pg. */
export const watchPgClient = (client: object): void =>
  replaceInClass(client, "query", (query) => watchingQuery(query, "client"));

/** A closure in a wrapper would cost each call of a page an allocation. */
const callUnseen = (method: Method, self: object, args: unknown[]): unknown =>
  unseen(() => method.apply(self as never, args));

const watchingConnect = (connect: Method): Method =>
  function (...args) {
    const watch = outsideWatch();
    if (watch === undefined) return connect.apply(this, args);
    watch.borrows(this);
    bindCallback(args);
    // A new socket keeps its context, and calls the callbacks of all later users in it.
    return callUnseen(connect, this, args);
  };

const held = new HeldStatements();

const watchingQuery = (query: Method, of: "pool" | "client"): Method =>
  function (...args) {
    // The inbox's own statements and cursors are objects with `submit`, and only a cursor has `read`. Their callers expect no promise.
    const given = args[0] as { submit?: unknown; read?: unknown } | undefined;
    const isSubmitted = typeof given?.submit === "function";
    const watch = isSubmitted && given.read === undefined ? undefined : outsideWatch();
    const isBehind = of === "client" && held.has(this);
    if (watch === undefined && !isBehind) return query.apply(this, args);
    return sendWatched({ query, sender: this, of, args, isSubmitted, isBehind }, watch);
  };

interface QueryCall {
  readonly query: Method;
  readonly sender: object;
  readonly of: "pool" | "client";
  readonly args: unknown[];
  readonly isSubmitted: boolean;
  /** Whether an earlier statement of this client waits for its verdict. */
  readonly isBehind: boolean;
}

/** Sends a statement when it has its verdict and its turn. Returns what pg would. */
function sendWatched(
  { query, sender, of, args, isSubmitted, isBehind }: QueryCall,
  watch: OutsideWatch | undefined,
): unknown {
  const call = (...given: unknown[]): unknown => callUnseen(query, sender, given);
  const own = watch === undefined ? callbackIn(args) : bindCallback(args);
  const callback = isSubmitted ? (error: unknown) => (args[0] as Submitted).handleError(error) : own;
  if (of === "pool") watch?.borrows(sender);
  const text = textOf(args[0]);
  const refusalOf = of === "client" && callback !== undefined ? watch?.callsBack(text, sender) : undefined;
  const send = (): unknown => {
    const refusal = refusalOf?.();
    return refusal === undefined ? call(...args) : call("rollback", () => callback!(refusal));
  };
  const verdict = watch?.suspects(text, sender)
    ? watch.judge({
        text,
        sender,
        answer: isSubmitted ? "cursor" : callback === undefined ? "promise" : "callback",
        // Until the verdict, the question keeps the client busy. So the inbox does not take it for idle if it is released meanwhile.
        alwaysAsks: of === "client",
        ask: async (sql) => ((await call(sql)) as { rows: readonly object[] }).rows[0],
      })
    : undefined;
  if (verdict === undefined && !isBehind) return send();
  const sent = of === "client" ? held.send(sender, verdict, send) : verdict!.then(send);
  if (callback === undefined) return sent;
  sent.catch(callback);
  return isSubmitted ? args[0] : undefined;
}

function callbackIn(args: readonly unknown[]): Callback | undefined {
  const callback: unknown =
    args.findLast((arg) => typeof arg === "function") ?? Reflect.get(Object(args[0]), "callback");
  return typeof callback === "function" ? (callback as Callback) : undefined;
}

/** pg calls a callback in the context of its socket. A handler's callback must stay the handler's. */
function bindCallback(args: unknown[]): Callback | undefined {
  const at = args.findLastIndex((arg) => typeof arg === "function");
  if (at >= 0) args[at] = AsyncResource.bind(args[at] as Callback);
  return callbackIn(args);
}
