import { ignore } from "../../errors.ts";

const started = Symbol("the start of its worker");

/** Notes the start of a worker on the object that the caller gets. */
export const withStart = <Part extends object>(part: Part, start: Promise<void> | undefined): Part =>
  Object.defineProperty(part, started, { value: start });

/** Resolves when that start is over. Never rejects, because `finished` has its error. */
export const startOf = async (part: { readonly [started]?: Promise<void> } | object): Promise<void> =>
  started in part ? part[started]?.catch(ignore) : undefined;
