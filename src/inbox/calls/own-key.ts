import { KeyTurn } from "../attempt/key-turn.ts";
import type { Given, Inbox } from "../inbox.ts";
import { receive } from "./receive.ts";

/** A promise that tells when someone asks for its value. `await` calls the `then` of a subclass. */
class Noticing<T> extends Promise<T> {
  onAwait: (() => void) | undefined;

  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    const next = super.then(onValue, onError) as Noticing<A | B>;
    // A `catch` alone does not wait, but someone may await its result.
    if (typeof onValue === "function") this.onAwait?.();
    else next.onAwait = this.onAwait;
    return next;
  }
}

/** Starts a call that has the key of the calling handler when it is awaited, or else after that handler. Other calls start at once. */
function whenDue<Messages extends Given | readonly Given[], T>(
  given: Messages,
  call: (messages: Messages) => Promise<T>,
): Promise<T> {
  const caller = KeyTurn.calling;
  const holder = caller?.holderOf([given].flat().map((one) => (one as { key?: unknown } | undefined)?.key));
  if (holder === undefined) return call(given);
  let start!: () => void;
  const due = new Promise<void>((resolve) => (start = resolve));
  const answer = new Noticing<T>((resolve) => {
    // The caller may change its object before the call starts.
    const read = (Array.isArray(given) ? given.map(receive) : receive(given as Given)) as Messages;
    resolve(due.then(() => KeyTurn.during(caller, () => call(read))));
  });
  answer.onAwait = start;
  holder.onEnd(start);
  return answer;
}

/** Keeps a call that a handler makes with its own key, and does not await, from running beside that handler. */
export function deferOwnKeys(inbox: Inbox): Inbox {
  const calls = { ...inbox };
  return Object.assign<Inbox, Pick<Inbox, "process" | "processBatch">>(inbox, {
    process: (message, handler, options) => whenDue(message, (read) => calls.process(read, handler, options)),
    processBatch: (messages, handler, options) =>
      whenDue(messages, (read) => calls.processBatch(read, handler, options)),
  });
}
