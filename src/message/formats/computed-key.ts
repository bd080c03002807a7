import { ignore, readable } from "../../errors.ts";
import { isThenable } from "../../util/is-thenable.ts";
import type { Fault } from "../check-message.ts";
import { errorToStore } from "../error-text.ts";
import { isRejected, type Message, type Received } from "../message.ts";
import { eventIn } from "./modes.ts";

/** Computes a key. As a method, it also accepts a function whose `event` has a type of your own. */
export type KeyFrom<Event = unknown> = {
  keyFrom(event: Event, message: Message): string | number | bigint | null | undefined;
}["keyFrom"];

/** The code is `malformed`, because a retry of such an entry reads the delivery again, and so computes its key again. */
const keyFault = (text: string): Fault => ({
  code: "malformed",
  text: `The format's keyFrom ${text}`,
  isOfKeyFrom: true,
});

/** Returns the reason if a message is rejected because `keyFrom` has failed. */
export const keyFaultOf = (received: Received | undefined): string | undefined =>
  received && isRejected(received) && received.rejected.isOfKeyFrom ? received.rejected.text : undefined;

/** Returns what `keyFrom` makes of a message, or else the key that the message has. Never throws. */
export function computedKey(keyFrom: KeyFrom, message: Message): string | undefined | Fault {
  try {
    const key: unknown = keyFrom(eventIn(message), message);
    if (key === undefined || key === null || key === "") return message.key;
    if (typeof key === "string") return key;
    if (typeof key === "bigint" || Number.isSafeInteger(key)) return (key as number | bigint).toString();
    if (isThenable(key)) Promise.resolve(key).catch(ignore);
    return keyFault(`must return a text, a whole number or undefined, but it returned ${kindOf(key)}.`);
  } catch (error) {
    return keyFault(`threw an error: ${errorToStore(readable(error))}`);
  }
}

/** Names the kind only, because the value comes from the payload. */
function kindOf(value: unknown): string {
  if (typeof value === "number") return "a number that is not whole, or too large to be exact";
  if (isThenable(value)) return "a promise";
  return typeof value === "object" ? "an object" : `a ${typeof value}`;
}
