import { ignore } from "../../errors.ts";

/** The answer to a statement, which tells whether the handler has awaited it. */
export class WatchedAnswer<T> extends Promise<T> {
  awaited = false;

  static override readonly [Symbol.species] = Promise;

  /** Settles as `answer` does. A rejection that is not awaited does not end the process. */
  static of<T>(answer: Promise<T>): WatchedAnswer<T> {
    const watched = new WatchedAnswer<T>((resolve, reject) => void answer.then(resolve, reject));
    watched.catch(ignore);
    watched.awaited = false;
    return watched;
  }

  override then<A = T, B = never>(
    onAnswer?: ((answer: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.awaited = true;
    return super.then(onAnswer, onError);
  }
}
