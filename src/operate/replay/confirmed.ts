import { eventOf } from "../../message/copy-name.ts";
import { identityDigest } from "../../message/identity.ts";
import type { Message } from "../../message/message.ts";
import { DigestSet } from "../digest-set.ts";
import type { Choice } from "./choose.ts";

/** Whether a policy keeps a message from the replay. */
export const isLeftOut = (choice: Choice): boolean =>
  ["elsewhere", "unknown", "stored", "other-payload", "other-version"].includes(choice);

const digestOf = (message: Message): string => identityDigest("", eventOf(message));

/** The messages that a preview has counted. The run reads its source again, which may have changed while someone was confirming. */
export class Confirmed {
  readonly #due = new DigestSet();
  readonly #others = new DigestSet();
  readonly #met = new DigestSet();
  /** How many messages the run has left out, because the preview has not counted them. */
  uncounted = 0;
  /** How many of the messages that the preview has counted for the handler the run has not met. */
  unmet = 0;

  /** Adds a message. `isDue`: the handler would get it. Otherwise it would be a duplicate, or go to quarantine. */
  add(message: Message, isDue: boolean): void {
    if (!isDue) this.#others.add(digestOf(message));
    else if (this.#due.add(digestOf(message))) this.unmet++;
  }

  has(message: Message): boolean {
    const digest = digestOf(message);
    return this.#due.has(digest) || this.#others.has(digest);
  }

  /** Returns whether the run may take a message, and counts the answer. */
  admits(message: Message): boolean {
    const digest = digestOf(message);
    const isDue = this.#due.has(digest);
    if (isDue && this.#met.add(digest)) this.unmet--;
    if (isDue || this.#others.has(digest)) return true;
    if (this.#met.add(digest)) this.uncounted++;
    return false;
  }
}
