import type { EffectInput } from "./effect.ts";

/**
 * Your destinations, each with the type of its `json`. Once you add one, `outbox.send` and `createRelay` compile only with these:
 * `declare module "transactional-inbox" { interface Destinations { email: Mail } }`. Give `unknown` for any body.
 */
// eslint-disable-next-line @typescript-eslint/no-empty-object-type -- applications add its members
export interface Destinations {}

/** `Declared` if the application has declared its destinations, and `Otherwise` if not. */
export type IfDeclared<Declared, Otherwise> = [keyof Destinations] extends [never] ? Otherwise : Declared;

type Body<Json> = unknown extends Json
  ? Pick<EffectInput, "json" | "payload">
  : { readonly json: Json; readonly payload?: undefined };

/** An effect for one of the declared destinations, with the body that this destination takes. */
export type ToDestination<Effect> = IfDeclared<
  Omit<Effect, "destination" | "json" | "payload"> &
    // eslint-disable-next-line @typescript-eslint/no-redundant-type-constituents -- It is `never` only until a user declares destinations.
    {
      [Name in keyof Destinations]: { readonly destination: Name } & Body<Destinations[Name]>;
    }[keyof Destinations],
  Effect
>;

/** What a value becomes when it is written as JSON and read again. For example, a Date becomes a string. */
export type AsJson<Value> = Value extends { toJSON(): infer Json }
  ? Json
  : Value extends object
    ? { [Key in keyof Value]: AsJson<Value[Key]> }
    : Value;
