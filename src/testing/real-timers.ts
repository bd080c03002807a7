// The inbox and the drivers wait for a real database, so a test's fake timers must not stop them. The drivers use the global timers and have no
// option for others. So the kit wraps each fake function, and chooses by the calling file. The test runner removes the wrapper with the fake.
import { performance } from "node:perf_hooks";
import {
  clearImmediate,
  clearInterval,
  clearTimeout,
  setImmediate,
  setInterval,
  setTimeout,
} from "node:timers";
import { runInThisContext } from "node:vm";

type Call = (...args: unknown[]) => unknown;

// Jest can fake these two before the first import, but only in its sandbox.
const [nextTick, queueMicrotask] = runInThisContext("[process.nextTick, queueMicrotask]") as [Call, Call];
const timers = {
  setTimeout,
  setInterval,
  setImmediate,
  queueMicrotask,
  clearTimeout,
  clearInterval,
  clearImmediate,
};

const driverFile = /[\\/]node_modules[\\/](pg|pg-pool|postgres(-\d+)?)[\\/]/;
/** The folder `dist` of the package, or `src` in its repository. */
const ownFolder = /^(.*[\\/]dist[\\/])(?:src[\\/])?[^\\/]+$|^(.*[\\/]src[\\/])testing[\\/]/
  .exec(fileCalling(fileCalling))
  ?.slice(1)
  .join("");

const wrappers = new WeakSet<Call>();
/** The copy of each real timeout on the fake clock. */
const copies = new WeakMap<object, unknown>();

/** Gives real timers to this package and to the drivers, if the timers are fake now. Handlers and tests keep the fake ones. `Date` stays fake. */
export function keepTimersReal(): void {
  for (const [name, real] of Object.entries(timers)) wrap(globalThis, name, real as Call);
  wrap(process, "nextTick", nextTick);
  if (!Object.is(globalThis.performance, performance))
    wrap(globalThis.performance, "now", () => performance.now());
}

/** Returns a function that calls `keepTimersReal` first. */
export const withRealTimers = <F extends (...args: never[]) => unknown>(call: F): F =>
  new Proxy(call, {
    apply(_, self: unknown, args: unknown[]): unknown {
      keepTimersReal();
      return Reflect.apply(call, self, args);
    },
  });

function wrap(owner: object, name: string, real: Call): void {
  const fake = Reflect.get(owner, name) as Call | undefined;
  if (fake === undefined || fake === real || wrappers.has(fake)) return;

  function start(target: Call, self: unknown, args: unknown[]): unknown {
    const file = fileCalling(start);
    const isOwn = ownFolder !== undefined && file.startsWith(ownFolder);
    if (!isOwn && !driverFile.test(file)) return target.apply(self, args);
    if (isOwn && name === "setTimeout" && "clock" in target) return onBothClocks(target, args);
    return real(...args);
  }
  function clear(target: Call, self: unknown, [timer]: [object]): unknown {
    // Only real timers have this field. They may be older than the fake clock.
    if (!("_destroyed" in Object(timer))) return target.call(self, timer);
    if (copies.has(timer)) target.call(self, copies.get(timer));
    return real(timer);
  }
  // A proxy keeps the properties by which the test runner knows its fake.
  const wrapper = new Proxy(fake, { apply: name.startsWith("clear") ? clear : start });
  wrappers.add(wrapper);
  Reflect.set(owner, name, wrapper);
}

/** Starts a timeout that the first of both clocks ends, so that a test can advance its clock past a handler's time limit. */
function onBothClocks(fake: Call, [callback, ms, ...args]: unknown[]): NodeJS.Timeout {
  const clear = globalThis.clearTimeout;
  const fire = (): void => {
    clear(timer);
    (callback as Call)(...args);
  };
  const timer = timers.setTimeout(fire, ms as number);
  const copy = fake(fire, ms) as Partial<NodeJS.Timeout>;
  copies.set(timer, copy);
  const refresh = timer.refresh.bind(timer);
  timer.refresh = () => {
    copy.refresh?.();
    return refresh();
  };
  return timer;
}

function fileCalling(called: (...args: never[]) => unknown): string {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Error.stackTraceLimit = 1;
  // In Jest, this package is evaluated, and has only a source URL.
  Error.prepareStackTrace = (_, [site]) => site?.getFileName() ?? site?.getScriptNameOrSourceURL();
  const trace: { stack?: string | null } = {};
  Error.captureStackTrace(trace, called);
  const file = trace.stack ?? "";
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return file;
}
