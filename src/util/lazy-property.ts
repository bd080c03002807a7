/**
 * Returns a function that gives an object a property whose value is expensive and seldom read. It is an own property, so that a user's
 * wrapper can copy or replace it. All objects share one getter, so they keep one shape: an object with a getter of its own takes 2 kB.
 */
export function lazyProperty<Name extends string, Source, Value>(
  name: Name,
  read: (source: Source) => Value,
): <Target extends object>(target: Target, source: Source) => Target & Record<Name, Value> {
  const key = Symbol(name);
  const lazy: PropertyDescriptor & ThisType<{ readonly [key]: Source }> = {
    enumerable: true,
    configurable: true,
    get() {
      return read(this[key]);
    },
    set(value: unknown) {
      Object.defineProperty(this, name, { value, writable: true, enumerable: true, configurable: true });
    },
  };
  return (target, source) => {
    Object.defineProperty(target, key, { value: source, configurable: true });
    return Object.defineProperty(target, name, lazy) as never;
  };
}
