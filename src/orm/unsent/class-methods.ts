import { unlessThrown } from "../../errors.ts";
import { isCompleteWrite } from "../../util/sql-text/statement-kind.ts";
import { replaceMethod, type Replacement } from "../replace-method.ts";

/** Registered, so that two copies of this package do not both replace a method. */
const replacedKey = Symbol.for("transactional-inbox.builder-methods");

/**
 * Replaces methods where `sample` has them from, which is usually its class. Each is replaced only once. That reaches the ORM's global
 * object, its transactions and all objects that are derived from them.
 */
export function replaceInClass(
  sample: unknown,
  names: readonly string[],
  replacement: Replacement<object>,
): void {
  for (const name of names) {
    let owner = Object(sample) as object | null;
    while (owner !== null && !Object.hasOwn(owner, name)) owner = Reflect.getPrototypeOf(owner);
    if (owner === null) continue;
    if (!Object.hasOwn(owner, replacedKey)) Object.defineProperty(owner, replacedKey, { value: new Set() });
    const replaced = Reflect.get(owner, replacedKey) as Set<string>;
    if (!replaced.has(name)) replaceMethod(owner, name, replacement);
    replaced.add(name);
  }
}

/** Whether a builder compiles to a write. A builder that is not complete may throw. */
export const compilesToWrite = (compile: () => string): boolean =>
  isCompleteWrite(unlessThrown(compile) ?? "");
