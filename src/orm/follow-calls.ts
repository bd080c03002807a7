import type { Answered } from "./handler-scope.ts";

type Callback = (error: unknown, ...results: unknown[]) => unknown;

/**
 * Calls `before` ahead of a method that answers with a promise or a callback. If that returns a function, it is told of the answer before
 * the method's caller is. Does nothing if the installed version has no such method.
 */
export function followCalls(
  owner: object | undefined,
  name: string,
  before: (args: readonly unknown[]) => Answered | void,
): void {
  const method: unknown = owner && Reflect.get(owner, name);
  if (owner === undefined || typeof method !== "function") return;
  const value = function (this: unknown, ...args: unknown[]): unknown {
    const answered = before(args);
    if (answered === undefined) return Reflect.apply(method, this, args);
    const last = args.at(-1);
    const hasCallback = typeof last === "function";
    if (hasCallback) args[args.length - 1] = telling(answered, last as Callback);
    let result: unknown;
    try {
      result = Reflect.apply(method, this, args);
    } catch (error) {
      answered(error);
      throw error;
    }
    if (result instanceof Promise) result.then(() => answered(), answered);
    // A stream has no single answer.
    else if (!hasCallback) answered();
    return result;
  };
  // Not enumerable, so that a copy of the object is not watched.
  Object.defineProperty(owner, name, { value, configurable: true, writable: true });
}

function telling(answered: Answered, callback: Callback): Callback {
  let told = false;
  return (error, ...results) => {
    // `pg` calls back twice if it cannot convert a value.
    if (!told) answered(error ?? undefined);
    told = true;
    return callback(error, ...results);
  };
}
