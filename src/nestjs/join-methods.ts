import { isDeepStrictEqual } from "node:util";
import { invalidOption } from "../errors.ts";
import { byType, type TypeHandler } from "../inbox/handlers/by-type.ts";
import type { FoundHandler, InboxHandlerOptions } from "./inbox-handler.ts";

/** Makes one handler of the methods of a consumer. Throws `invalid-option` if they contradict each other. */
export function joinMethods(methods: readonly FoundHandler[]): FoundHandler {
  const ofType = methodsByType(methods);
  const untyped = ofType.get(undefined);
  const { others, ...options } = sharedOptions(methods);
  if (untyped !== undefined && others !== undefined)
    throw invalidOption(
      `${untyped.name} has no type, so it takes all other types. Leave the option others out.`,
    );
  if (untyped !== undefined && methods.length === 1) return untyped;
  const name = methods.map((method) => method.name).join(", ");
  const rule = untyped?.handle ?? others;
  if (rule === undefined) {
    throw invalidOption(
      `Consumer "${options.consumer}" needs a rule for other types. Give one of ${name} the option others: "ignore" or "quarantine", or add a method without a type.`,
    );
  }
  if (untyped?.options.payloadSchema !== undefined)
    throw invalidOption(`${untyped.name} takes all other types, so it cannot have a payloadSchema.`);
  const handlers = [...ofType].flatMap(([type, { options: own, handle }]): [string, TypeHandler][] =>
    type === undefined ? [] : [[type, { schema: own.payloadSchema, handle }]],
  );
  return { name, options, handle: byType(Object.fromEntries(handlers), { others: rule }) };
}

function methodsByType(methods: readonly FoundHandler[]): ReadonlyMap<string | undefined, FoundHandler> {
  const ofType = new Map<string | undefined, FoundHandler>();
  for (const method of methods) {
    const { type, consumer } = method.options;
    if (type !== undefined && (typeof type !== "string" || type === ""))
      throw invalidOption(`The type of ${method.name} must be a text, such as "invoice.paid".`);
    const other = ofType.get(type);
    if (other !== undefined)
      throw invalidOption(
        `${method.name} and ${other.name} have the same consumer "${consumer}". Give each a type of its own.`,
      );
    ofType.set(type, method);
  }
  return ofType;
}

/** The methods share one inbox and one run, so an option of one method applies to all. */
function sharedOptions(methods: readonly FoundHandler[]): InboxHandlerOptions {
  const shared: Record<string, unknown> = {};
  for (const { name, options } of methods) {
    for (const [option, value] of Object.entries(options)) {
      if (option === "type" || option === "payloadSchema" || value === undefined) continue;
      if (option in shared && !isDeepStrictEqual(shared[option], value))
        throw invalidOption(
          `${name} and another method of consumer "${options.consumer}" differ in the option ${option}.`,
        );
      shared[option] = value;
    }
  }
  return shared as unknown as InboxHandlerOptions;
}
