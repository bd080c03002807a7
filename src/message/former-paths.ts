import { withFormerIdentity } from "./former-identity.ts";
import { isRejected, type Received } from "./message.ts";

/** A route's producer may be its path. A copy that came by the route's other path must still be recognized. */
export function noteOtherPath(messages: readonly Received[], paths: readonly string[]): void {
  for (const message of messages) {
    if (isRejected(message) || !paths.includes(message.producer)) continue;
    withFormerIdentity(message, { producer: paths.find((path) => path !== message.producer)! });
  }
}
