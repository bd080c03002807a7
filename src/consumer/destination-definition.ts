import type { StandardSchemaV1 } from "@standard-schema/spec";
import type { HandlerEffect } from "../inbox/handlers/handler-outbox.ts";
import type { Query } from "../message/query.ts";
import type { EffectInput, EffectTarget, TimerInput } from "../outbox/effect.ts";
import type { DeliveryContext, DeliveryOptions, Destination } from "../relay/destination.ts";
import type { Effect } from "../relay/effect.ts";
import type { DeclaredResult } from "../relay/result.ts";
import type { CancelAnswer, ReplaceAnswer } from "../store/effects/cancel.ts";
import type { Sound } from "./mistake-types.ts";
import type { Setup } from "./setup.ts";

/** The `json` that a schema takes. */
export type JsonOf<Schema> = Schema extends StandardSchemaV1 ? StandardSchemaV1.InferInput<Schema> : unknown;

/** Sends one effect. It returns `sent()` once the other side has confirmed it. Otherwise it throws, or returns `again(…)` or `refused(…)`. */
export type Deliver<Schema = unknown> = (
  effect: Effect<JsonOf<Schema>>,
  context: DeliveryContext,
) => DeclaredResult;

/** The options that every kind of destination has. `Routes`: the names of the consumer's routes. */
interface WithReports<Routes> {
  /**
   * The route that gets a message when an effect goes to quarantine or expires. The message commits with that outcome. Give the route
   * `validate: endedEffect`. A cancel or a discard sends no message. See docs/advanced/later.md. Default: none.
   */
  readonly failureRoute?: Routes | undefined;
  /**
   * The route that gets exactly one message for each effect, when its fate is certain: it was sent, or it has not arrived and never will.
   * Give the route `validate: effectResult(schema)`. To remove the option, deploy `false` first. See docs/advanced/destinations.md. Default: none.
   *
   * @remarks
   * The option is recorded in the database, so it also holds for commands without a module, and for relays that lack it. It covers the effects
   * that were waiting when you added it. The route cannot have a `webhook`, or be a `failureRoute`.
   *
   * The message has the effect's id. If the route's consumer already has a message with that id from this destination, `#` and a number
   * follow it, as always for a route destination that has sent the effect. `data.id` is the effect's id in any case.
   */
  readonly resultRoute?: Routes | false | undefined;
}

/** One of the consumer's own routes as a destination, for work that happens later. See docs/advanced/later.md. */
export interface RouteDestination<Routes = string> extends WithReports<Routes> {
  /**
   * The route that gets each effect as a message when it is due, with the effect's id, tenant and key. The route's `validate` gives the
   * effect's `json` its type, and `outbox.send` checks it.
   *
   * @remarks
   * The message waits only for stored messages of its consumer with the same tenant and key, so not for a quarantined delivery whose key could not
   * be read. With `decodeJsonValues`, the stored key is the encoded one. Effects of one key that are due at once run in the order of their `time`.
   */
  readonly route: Routes;
}

/** A destination to which a function of yours sends. */
export interface OwnDestination<Schema = unknown, Routes = string>
  extends Omit<DeliveryOptions, "maxBatch">, WithReports<Routes> {
  /**
   * A Standard Schema for the `json` of its effects. It gives them their type, and `outbox.send` checks them.
   *
   * @remarks
   * The schema must be synchronous, and may run several times for one effect. Before it sends, the relay checks the
   * stored body again. A body that does not fit goes to quarantine as `destination-refused`: accept both shapes and
   * retry the effect, or repair its body.
   *
   * That check skips values that do not survive JSON, such as a `Date`, a `Buffer` or `undefined`, and unions that hold
   * them. To have the whole body checked, use only JSON's types. An effect that was requested without the consumer is
   * checked whole, so accept its JSON form too.
   */
  readonly validate?: Schema;
  /**
   * How long to keep each effect after it has ended, such as `"30d"`, so that you can read and resend it. Default: it is not kept.
   *
   * @remarks
   * The history keeps each effect that is sent, cancelled, discarded or expired, and its row commits together with that
   * outcome. It may be kept for longer than the effects' ids. Like a route's history, it is encrypted with
   * `payloadKeys`, hidden by `redact`, and reached by `inbox erase` and `inbox rekey`. The relay's role needs privileges
   * on all of the inbox's tables.
   *
   * The history begins when a consumer with this option first connects. A change or a removal takes effect when that
   * consumer's relay next sends to the destination. After a removal, existing rows still expire with the last window.
   *
   * If two consumers declare a destination with the same name, each decides about the history of its own effects.
   */
  readonly history?: string | undefined;
  /** Sends one effect. */
  readonly deliver: Deliver<Schema>;
  /** Names the recipient of an effect, if the destination has many. A recipient that does not answer is paused alone. */
  readonly recipientOf?: ((effect: Effect<JsonOf<Schema>>) => string) | undefined;
}

/** A built-in destination, or another object with `deliver` or `deliverBatch`. */
export interface MadeDestination<Schema = unknown, Routes = string> extends WithReports<Routes> {
  /**
   * A Standard Schema for the `json` of its effects. It gives them their type, and `outbox.send` checks them.
   *
   * @remarks
   * See `OwnDestination.validate` for the check before sending.
   */
  readonly validate?: Schema;
  /**
   * How long to keep each effect after it has ended, such as `"30d"`, so that you can read and resend it. Default: it is not kept.
   *
   * @remarks
   * See `OwnDestination.history` for the details.
   */
  readonly history?: string | undefined;
  /**
   * Makes the destination when the relay starts: `() => httpDestination({ url })`. Give options such as `rateLimit`
   * there. To get many effects in one call, return `{ deliverBatch }`. `query` reaches the consumer's database, beside the pool.
   */
  readonly via: (setup: Setup & { readonly query: Query }) => Destination | Promise<Destination>;
}

/** Where the effects of one name go. */
export type DestinationDefinition<Schema = unknown, Routes = string> =
  | Deliver
  | (OwnDestination<Schema, Routes> & { readonly via?: undefined; readonly route?: undefined })
  | (MadeDestination<Schema, Routes> & Without<"Give this option inside via">)
  | (RouteDestination<Routes> & Without<"A route destination does not have this option">);

type Without<Advice> = { readonly [Name in keyof DeliveryOptions]?: Advice | undefined };

/** Takes the place of a destination in `consumer.with`. `Json`: the type of the `json` of its effects. */
export type Replacement<Json, Schema = StandardSchemaV1<Json, unknown>> =
  Deliver<Schema> | OwnDestination<Schema> | MadeDestination<Schema>;

type Body<Schema> = Schema extends StandardSchemaV1
  ? { readonly json: JsonOf<Schema>; readonly payload?: undefined }
  : Schema extends { readonly validate: infer Own }
    ? Body<Own>
    : Pick<EffectInput, "json" | "payload">;

/** The destination and the body of each effect that a consumer can request. */
export type EffectsOf<Bodies> = {
  [Name in keyof Bodies & string]: {
    /** The name of one of the consumer's destinations. */
    readonly destination: Name;
  } & Body<Bodies[Name]>;
}[keyof Bodies & string];

/** The destination and the body of any effect. */
export type Addressed = Pick<EffectInput, "destination" | "json" | "payload">;

/** One of these effects, with its id and options. */
export type Whole<Effects, Then, Time = unknown> = Omit<EffectInput, keyof Addressed> &
  Effects &
  Sound<Then, Time>;

/** One of these effects as a timer. */
export type WholeTimer<Effects, Then> = Omit<TimerInput, keyof Addressed> & Effects & Sound<Then>;

/** The outbox in a route's handler. It takes only the consumer's destinations. Effects have the message's tenant, unless they name one. */
export interface RouteOutbox<Effects extends Addressed> {
  /** Requests an effect, and returns its id. Throws `invalid-effect`. */
  send<Then, Time>(effect: Omit<HandlerEffect, keyof Addressed> & Effects & Sound<Then, Time>): string;
  /**
   * Sets a timer, whether none exists with this id, or one waits, was cancelled or has run. Its destination must be a route. It needs no
   * `await`. Throws `invalid-effect`.
   *
   * @remarks
   * See `HandlerOutbox.setTimer` for the details.
   */
  setTimer<Then>(timer: WholeTimer<Effects, Then>): void;
  /** Cancels an effect that has not been sent, and says whether that came in time. Await it, like a query. */
  cancel(effect: EffectTarget & Pick<Effects, "destination">): Promise<CancelAnswer>;
  /** Gives the effect with this id another body and delay, unless it may have been sent. Await it, like a query. */
  replace<Then, Time>(effect: Whole<Effects, Then, Time>): Promise<ReplaceAnswer>;
}
