// Types that turn a mistake in an argument into a compile error.
import type { AnswerOfKind } from "../relay/answer.ts";

/**
 * TypeScript infers `Found`, a type parameter of the function, from its place in `Pattern`. If it is `Wrong`, the argument must also be
 * `Advice`, which the error shows. A plain type would also refuse `unknown`, and the type parameters of a caller's own helper.
 */
type Refusing<Found, Pattern, Wrong, Advice> = [Found] extends [never]
  ? Pattern
  : 0 extends 1 & Found
    ? unknown
    : Found extends Wrong
      ? Advice
      : unknown;

type Key = string | number;

/** A promise in the first three levels of a value. They are written out, because TypeScript does not infer through a recursive type here. */
type Holding<Pending> = Pending | { [_: Key]: Pending | { [_: Key]: Pending | { [_: Key]: Pending } } };

/** Refuses an effect with a promise in its `json`, or with two delays. */
export type Sound<Then, Time = unknown> = {
  /** The body. Await each promise in it. */
  readonly json?: Refusing<Then, Holding<{ then: Then }>, CallableFunction, "Await the promise in this json">;
} & Refusing<Time, { notBefore: Time }, Date, OneDelay>;

type OneDelay = { delayMs?: "Give either delayMs or notBefore" | undefined } | { notBefore?: undefined };

/** Any transaction. It refuses a pool of `pg`, whose `idleCount` tells it from a client. */
export type NotAPool<Idle> = Refusing<Idle, { idleCount: Idle }, number, "Give a transaction, not a pool">;

/** Refuses routes if a handler returns what a destination does. It would look as if it had sent something. */
export type NotAnswering<Kind> = Refusing<
  Kind,
  Record<string, { handler: (...given: never) => AnswerOfKind<Kind> | PromiseLike<AnswerOfKind<Kind>> }>,
  string,
  { "A handler cannot return sent(), again() or refused(), which are for destinations": never }
>;
