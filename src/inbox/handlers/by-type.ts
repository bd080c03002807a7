import { aFunction, anything, checkOptions, mustBe, type Rule } from "../../util/options/option-rules.ts";
import { property } from "../../message/property.ts";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { invalidOption } from "../../errors.ts";
import { addNotes, asArrived, notesOf, shownAs, withData } from "../../message/create-message.ts";
import type { Message } from "../../message/message.ts";
import { refuseOption } from "../../util/options/refuse-option.ts";
import { validateData, type Validation } from "../../message/schema.ts";
import { showValue } from "../../util/show-value.ts";
import { quarantine, type HandlerContext } from "../handler.ts";
import type { DataOf } from "../given.ts";
import { collectTypes, handledTypesOf, type HandledTypes } from "./handled-types.ts";
import { bound, injection, injectionOf, type Injection } from "./injection.ts";
import { ignoresType, ignoresTypeOf, lostType, notTakenResult } from "./ignoring.ts";
import { decodeJsonValue } from "../../message/formats/json-value.ts";

type Handle<Data, Context> = (message: Message<Data>, context: Context) => unknown;

/** What `byType` takes for one type of message, besides a plain function. The names are those of a route. */
export interface TypeDefinition<Schema = unknown, Context = HandlerContext> {
  /** A Standard Schema for the payload's JSON. `message.data` is the result. Other payloads go to quarantine. */
  readonly validate?: Schema;
  /** Handles the messages of this type. */
  readonly handler: Handle<DataOf<Schema>, Context>;
}

/** The handler of one type of message: a function, or a `TypeDefinition`. */
export type TypeHandler<Schema = unknown, Context = HandlerContext, Data = unknown> =
  Handle<Data, Context> | TypeDefinition<Schema, Context>;

/** The rule of the option `validate`. */
export const aSchema: Rule = mustBe(
  "a Standard Schema, such as one of Zod",
  (schema) => typeof (schema as StandardSchemaV1 | null)?.["~standard"]?.validate === "function",
);

/** Narrows a union of events, such as `Stripe.Event`, to those of one type. Any other `Data` stays as it is. */
type OfType<Data, Type> = [Extract<Data, { readonly type: Type } | { readonly event_type: Type }>] extends [
  never,
]
  ? Data
  : Extract<Data, { readonly type: Type } | { readonly event_type: Type }>;

/** The texts in those of these fields that are required. The template turns the members of an enum into their values. */
type Texts<Data, Field extends string> = Field extends unknown
  ? Data extends Record<Field, infer Value>
    ? `${Extract<Value, string>}`
    : never
  : never;

/** The types that events state. Slack has its type inside `event`, and SendGrid as `event`. */
type TypesIn<Data> =
  | Texts<Data, "type" | "event_type" | "eventCode" | "event">
  | (Data extends { readonly event: infer Inner } ? Texts<Inner, "type"> : never);

/** A payload's `type` may mean something else, such as "card". It counts only if `byType` lists a value of it, or if one has a dot. */
type Misspelt<Listed, Known> = [Extract<Known, Listed | `${string}.${string}`>] extends [never]
  ? never
  : Exclude<string extends Listed ? never : Listed & string, Known>;

/** A name that is cast or computed makes an index signature, which the handlers of all other types must fit too. `as never` makes one for numbers. */
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- each of them has its own data
type AnyTypeHandler<Context> = Handle<any, Context> | { validate?: unknown; handler: Handle<any, Context> };

export interface ByTypeOptions<Context = HandlerContext> {
  /**
   * What happens to messages of other types. `ignore`: their outcome is `applied`, but their ids stay free for a handler that takes them. `quarantine`: they stay there until someone
   * retries or discards them. A function handles them, and also messages without a type.
   */
  readonly others: "ignore" | "quarantine" | Handle<unknown, Context>;
}

// A registered symbol, because the command line and a handler's module may each load their own copy of the package.
const schemasOf: unique symbol = Symbol.for("transactional-inbox.schemas-of-type");

interface WithSchemas {
  readonly [schemasOf]?: (type: string) => readonly StandardSchemaV1[];
}

/** Returns the schemas that a `byType` handler, and those nested in it, have for a type. Other handlers have none. */
export const schemasOfType = (handler: unknown, type: string | undefined): readonly StandardSchemaV1[] =>
  type === undefined ? [] : ((handler as WithSchemas | undefined)?.[schemasOf]?.(type) ?? []);

const functionsOf: unique symbol = Symbol.for("transactional-inbox.functions-by-type");

type Functions = ReadonlyMap<string, unknown>;

/** Stands for all types that a handler does not list. */
export const otherTypes = "\0";

/** Returns what stands for a handler's function for each type. `undefined`: it has none for that type. A plain handler takes all types. */
export function functionsByType(handler: unknown): Functions {
  const listed = (handler as { readonly [functionsOf]?: Functions })[functionsOf];
  if (listed !== undefined || typeof handler === "string") return listed ?? new Map();
  const own =
    Object.getPrototypeOf(handler) === Object.prototype ? property(handler, "handleBatch") : handler;
  // Each call of `injected` makes a new function for the same method.
  return new Map([[otherTypes, injectionOf(own)?.name ?? own]]);
}

/** Returns the mark that makes a wrapper count as the handler that it calls. */
export const standingFor = (handler: unknown): object => ({ [functionsOf]: functionsByType(handler) });

function functionsIn(entries: readonly [string, unknown][], others: unknown): Functions {
  const functions = new Map(functionsByType(others));
  for (const [type, one] of entries) {
    const own = functionsByType(typeof one === "function" ? one : (one as TypeDefinition).handler);
    functions.set(type, own.get(own.has(type) ? type : otherTypes));
  }
  return functions;
}

/**
 * Makes one handler of several, and chooses by `message.type`. A payload that does not fit the schema of its type goes to
 * quarantine. Throws `invalid-option` for wrong arguments.
 *
 * @remarks
 * If the route's events have a type, as with `stripe<Stripe.Event>(…)`, the compiler refuses a name that none of them has. For an event
 * that is newer than those types, write `["invoice.new" as never]`, or add it: `stripe<Stripe.Event | NewEvent>(…)`.
 *
 * If an ignored type differs from a handled type only by case, quotes or Kafka Connect's `{"schema":…,"payload":…}`, each
 * process warns once for each route and spelling, up to five spellings of a type. Other ignored types are not logged.
 *
 * The inbox knows the ignored types before it claims a message only if `byType` is the route's handler itself, and the
 * consumer has no `around`. Otherwise it must run your code to find out, and two more rules apply:
 * - The id stays free only if your wrapper returns the result of `byType`, a `Response` or nothing, and has done no work:
 *   no write, no effect and no `afterCommit`. It may read, and use `set local` or `set_config`. A wrapper that writes has
 *   taken the message, so that its write is not repeated.
 * - With a function of your own around `byType`, the message holds its id until that function has run. If it has to wait
 *   in PostgreSQL, an identical message for another route counts as stored, and a different payload is a conflict.
 *
 * The `around` option does not have the second limit. In a consumer with several routes, a message of an ignored type is
 * never stored to wait. If it would have been stored, as by `accept`, it is acknowledged at once, and `around` does not
 * run for it. A dead letter whose header names a handled type goes to quarantine, if its queue has `dead`, `dlq`, `dlt` or `dlx` in its name.
 */
export function byType<Schemas, Context = HandlerContext, Data = unknown, Listed extends PropertyKey = never>(
  handlers: {
    readonly [Type in keyof Schemas]: Type extends number | (string extends Type ? string : never)
      ? AnyTypeHandler<Context>
      : TypeHandler<Schemas[Type], Context, NoInfer<OfType<Data, Type>>>;
  } & Record<Listed, unknown> &
    NoInfer<
      Record<
        Misspelt<Listed, TypesIn<Data>>,
        "No event has this type. If it is right, cast it: ['name' as never]"
      >
    > &
    Record<number, AnyTypeHandler<Context>>,
  options: ByTypeOptions<Context>,
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- it must also fit where a handler returns a Response
): (message: Message<Data>, context: Context) => any {
  const entries =
    typeof handlers === "object" && !Array.isArray(handlers) ? Object.entries(handlers ?? {}) : [];
  const given = entries.map(([type, one]): [string, TypeHandler] => [type, checked(type, one)]);
  if (given.length === 0)
    throw invalidOption(
      'byType needs an object with at least one type: { "invoice.paid": { validate, handler } }.',
    );
  const known = new Map(given.map(([type, one]) => [type, handlerOf(one as TypeHandler<unknown, Context>)]));
  const named = new Map(given);
  const types = collectTypes([...named.keys()], options?.others);
  const other = othersHandler<Context>(options?.others, types);
  checkOptions("byType: ", options, { others: anything });
  // A function in `others` may decode the type itself, so it gets every type that is not spelled exactly like a known one.
  const nameOf = (type: string): string =>
    known.has(type) || typeof options.others === "function" ? type : decodeJsonValue(type);
  function typeOf(message: Message): string | undefined {
    const { type } = message;
    if (type === undefined || known.has(type)) return type;
    // The route may have decoded a type whose handler has the encoded name.
    const { type: arrived = type } = asArrived(message);
    if (known.has(arrived)) return arrived;
    return notesOf(message)?.isWrapped === true ? type : nameOf(type);
  }
  const handler: Handle<unknown, Context> = (message, context) => {
    const type = typeOf(message);
    const own = type === undefined ? undefined : known.get(type);
    // A wrapper may give the message to a second `byType` too.
    if (own !== undefined || typeof options.others === "function") addNotes(message, { hasHandler: true });
    if (own !== undefined) return own(type === message.type ? message : shownAs(message, { type }), context);
    const lost = lostType(handler, message);
    return lost === undefined ? other(message, context) : quarantine(lostTypeText(lost, type));
  };
  const functions = functionsIn(entries, options.others);
  return Object.assign(handler, {
    [injection]: injectionIn(given, options as ByTypeOptions, functions),
    [functionsOf]: functions,
    [handledTypesOf]: types,
    [ignoresTypeOf](type: string): boolean {
      const one = named.get(nameOf(type)) ?? options.others;
      return one === "ignore" || ignoresType(one, type);
    },
    [schemasOf](type: string): readonly StandardSchemaV1[] {
      const one = (named.get(nameOf(type)) ?? other) as TypeHandler<StandardSchemaV1>;
      if (typeof one === "function") return schemasOfType(one, type);
      const nested = schemasOfType(one.handler, type);
      return one.validate === undefined ? nested : [one.validate, ...nested];
    },
  });
}

const lostTypeText = (lost: string, type: string | undefined): string =>
  `This dead letter was published as ${showValue(lost, 256)}, but has come back as ${showValue(type, 256)}, and no handler takes that type. ` +
  "To apply it, give byType a handler for the new type, and retry it.";

/** Throws `invalid-option` unless it gets a function or `{ validate, handler }`. A misspelled `validate` would let every payload through. */
function checked(type: string, given: unknown): TypeHandler {
  if (typeof given === "function") return given as TypeHandler;
  const definition = given as TypeDefinition;
  if (typeof definition?.handler !== "function")
    throw invalidOption(
      `The handler of type ${showValue(type)} must be a function, or { validate, handler }. It cannot have handleBatch.`,
    );
  checkOptions(`byType: ${type}.`, definition, { validate: aSchema, handler: aFunction });
  const { validate, handler } = definition;
  // The copy keeps what a nested `byType` or `injected` has put on the handler.
  return { validate, handler: Object.assign(handler.bind(given), handler) };
}

/** If one of the handlers needs a provider, their `byType` does too. */
function injectionIn(
  given: readonly [string, TypeHandler][],
  { others }: ByTypeOptions,
  functions: Functions,
): Injection | undefined {
  const all = [...given.map(([, one]) => (typeof one === "function" ? one : one.handler)), others];
  const name = all.map(injectionOf).find(Boolean)?.name;
  if (name === undefined) return undefined;
  return {
    name,
    bind(provide) {
      const handlers = given.map(([type, one]): [string, TypeHandler] => [
        type,
        typeof one === "function" ? bound(one, provide) : { ...one, handler: bound(one.handler, provide) },
      ]);
      const handler = byType(Object.fromEntries(handlers), { others: bound(others, provide) });
      return Object.assign(handler, { [functionsOf]: functions });
    },
  };
}

function handlerOf<Context>(given: TypeHandler<unknown, Context>): Handle<unknown, Context> {
  if (typeof given === "function") return given;
  const schema = given.validate as StandardSchemaV1 | undefined;
  if (schema === undefined) return given.handler;
  return (message, context) => {
    const handle = (validation: Validation<unknown>): unknown => {
      if (!validation.ok) throw validation.error;
      return given.handler(withData(message, validation.data), context);
    };
    const validation = validateData(schema, message);
    return "then" in validation ? validation.then(handle) : handle(validation);
  };
}

function othersHandler<Context>(
  others: ByTypeOptions<Context>["others"],
  types: HandledTypes,
): Handle<unknown, Context> {
  if (typeof others === "function") return others;
  if (others !== "ignore" && others !== "quarantine")
    refuseOption('others must say what happens to other types: "ignore", "quarantine" or a function', others);
  return (message) => {
    const { type } = message;
    // If the format is not told where the type is, no message has one. Ignoring them would lose all.
    if (type === undefined || type === "")
      return quarantine(
        "The message has no type. Tell its format where the type is, with typeHeader or typePath." +
          (message.origin?.topic
            ? ' To use its topic, routing key or subject, give the format typeFrom: "topic".'
            : ""),
      );
    if (others === "quarantine") return quarantine(`No handler takes the type ${showValue(type)}.`);
    addNotes(message, { ignored: true, notAmong: types });
    return notTakenResult();
  };
}
