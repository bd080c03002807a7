import { isModuleNamespaceObject } from "node:util/types";

type Exports = Record<PropertyKey, unknown>;

/**
 * Returns what an import gives under the project's compiler. Node.js sees only some names of a CommonJS module, and takes all its exports for
 * the default export. `isRequired`: the compiler makes a `require` of the import.
 */
export function asNamespace(module: unknown, isRequired: boolean): unknown {
  const given = Object(module) as Exports;
  if (!isModuleNamespaceObject(module))
    return given["__esModule"] || given["default"] === module ? module : withDefault(module);
  const exports = Object(given["default"]) as Exports;
  if (isRequired && addsNothing(given, exports)) return withDefault(exports);
  return new Proxy(given, {
    get(_, name) {
      if (name === "default" && isRequired && exports["__esModule"] && name in exports) return exports[name];
      return name in given || name === "then" ? given[name] : exports[name];
    },
  });
}

/** Whether `default` is an ordinary key of some data, and not the default export of a module. */
export const hasDefaultKey = (value: unknown): boolean =>
  !isModuleNamespaceObject(value) &&
  Object.hasOwn(Object(value) as Exports, "default") &&
  !(value as Exports)["__esModule"];

/** Whether a namespace only wraps its default export, as Node.js does with `module.exports`. */
const addsNothing = (namespace: Exports, exports: Exports): boolean =>
  (!("default" in exports) || exports["default"] === exports) &&
  Object.entries(namespace).every(([name, value]) =>
    name === "default" || name === "module.exports"
      ? value === exports
      : name in exports && value === exports[name],
  );

/** Serves both `import x` and `import * as x`, which without `esModuleInterop` gives the value itself: its keys, its methods and its call. */
export function withDefault(value: unknown): unknown {
  const exports = Object(value) as Exports;
  const get = (_: unknown, name: PropertyKey): unknown => {
    if (name === "default") return value;
    // The import is awaited, and must not be taken for a promise that it exports.
    if (name === "then") return undefined;
    const found = exports[name];
    const isMethod = typeof found === "function" && name !== "constructor" && !Object.hasOwn(exports, name);
    return isMethod
      ? new Proxy(found, {
          apply: (_method, _self, args: unknown[]) => Reflect.apply(found, exports, args) as unknown,
        })
      : found;
  };
  // A proxy must not change a property of a frozen object.
  const isFixed = Object.isFrozen(exports) && ("default" in exports || "then" in exports);
  return new Proxy(isFixed ? { ...exports } : exports, { get });
}
