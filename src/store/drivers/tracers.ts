// What tracers see of a driver: the application's statements, and none of the inbox's own statements or connects.
// It finds OpenTelemetry and Sentry where each registers itself for its other copies, so neither is a dependency.
import type { AsyncLocalStorage } from "node:async_hooks";
import type { PendingStatement } from "./pending.ts";

/** OpenTelemetry's `Context`. */
interface Context {
  getValue(key: symbol): unknown;
  setValue(key: symbol, value: unknown): Context;
  deleteValue(key: symbol): Context;
}

interface ContextManager {
  active(): Context;
  with<T>(context: Context, call: () => T): T;
}

interface SentryRelease {
  readonly acs?: {
    getTracingChannelBinding?(): { readonly asyncLocalStorage?: AsyncLocalStorage<unknown> } | undefined;
  };
}

const openTelemetry: unique symbol = Symbol.for("opentelemetry.js.api.1") as never;
const suppressTracing = Symbol.for("OpenTelemetry SDK Context Key SUPPRESS_TRACING");

const registered = globalThis as {
  readonly [openTelemetry]?: { readonly context?: ContextManager };
  readonly __SENTRY__?: { readonly version?: string } & Readonly<Record<string, SentryRelease | undefined>>;
};

/** How many calls of `untraced` are on the stack. */
let depth = 0;

interface UntracedCall {
  /** True until the ticks have run that the call has queued. */
  isRecent: boolean;
}

/**
 * Suppresses tracing only while a call of `untraced` is on the stack. A socket or a timer keeps the context in which it was made, and
 * later calls the application in it. With OpenTelemetry's own `suppressTracing`, the application would lose those spans.
 */
class BrieflySuppressed implements Context {
  readonly #inner: Context;
  readonly call: UntracedCall;

  constructor(inner: Context, call: UntracedCall) {
    this.#inner = inner instanceof BrieflySuppressed ? inner.#inner : inner;
    this.call = call;
  }

  getValue(key: symbol): unknown {
    return key === suppressTracing && depth > 0 ? true : this.#inner.getValue(key);
  }

  setValue(key: symbol, value: unknown): Context {
    return new BrieflySuppressed(this.#inner.setValue(key, value), this.call);
  }

  deleteValue(key: symbol): Context {
    return new BrieflySuppressed(this.#inner.deleteValue(key), this.call);
  }
}

const hasTracer = (): boolean =>
  registered[openTelemetry]?.context !== undefined || registered.__SENTRY__ !== undefined;

/** Makes one call of a driver, for which tracers start no span. Other values in `AsyncLocalStorage` stay, because a pool's hooks may read them. */
export const untraced = <T>(call: () => T): T =>
  hasTracer() ? outsideSentrySpans(() => suppressed(call)) : call();

/** Sentry traces a driver only under another span, so there is nothing to suppress. */
function outsideSentrySpans<T>(call: () => T): T {
  const sentry = registered.__SENTRY__;
  const storage = sentry?.[sentry.version ?? ""]?.acs?.getTracingChannelBinding?.()?.asyncLocalStorage;
  return storage === undefined ? call() : storage.exit(call);
}

function suppressed<T>(call: () => T): T {
  const manager = registered[openTelemetry]?.context;
  if (manager === undefined) return call();
  const own: UntracedCall = { isRecent: true };
  depth++;
  try {
    return manager.with(new BrieflySuppressed(manager.active(), own), call);
  } finally {
    depth--;
    process.nextTick(() => (own.isRecent = false));
  }
}

/** As `untraced`, but only if an earlier untraced call has left this work for the next tick. */
export function stillUntraced<T>(call: () => T): T {
  const context = registered[openTelemetry]?.context?.active();
  return context instanceof BrieflySuppressed && context.call.isRecent ? suppressed(call) : call();
}

/** As `untraced`, for a query that starts when it is awaited. It starts no earlier, so statements keep their order. */
export const untracedQuery = <T>(query: PromiseLike<T>): PromiseLike<T> =>
  hasTracer() ? { then: (resolve, reject) => untraced(() => query.then(resolve, reject)) } : query;

/** Gives a statement to the driver: the application's under the span of its caller, and the inbox's own untraced. */
export const tracedAsCaller = <T>({ caller }: PendingStatement, call: () => T): T =>
  caller === undefined ? untraced(call) : caller.runInAsyncScope(call);
