type Method = (...args: unknown[]) => unknown;

/** Takes the place of a method. `call` calls the original on the same object, which is `self`. */
export type Replacement<Self> = (call: (args: unknown[]) => unknown, args: unknown[], self: Self) => unknown;

/** Replaces a method of one object. Does nothing if the installed version has no such method. */
export function replaceMethod<Self extends object>(
  owner: Self,
  name: string | symbol,
  replacement: Replacement<Self>,
): void {
  const original: unknown = Reflect.get(owner, name);
  if (typeof original !== "function") return;
  // The method of its class may be replaced later, so that one is looked up at each call.
  const ofClass = Object.hasOwn(owner, name) ? undefined : (Object.getPrototypeOf(owner) as object);
  const value = function (this: Self, ...args: unknown[]): unknown {
    const method = (ofClass === undefined ? original : Reflect.get(ofClass, name)) as Method;
    return replacement((given) => method.apply(this, given), args, this);
  };
  Object.defineProperty(owner, name, { value, configurable: true, writable: true });
}
