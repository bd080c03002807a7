import { isRejected, type Received } from "./message.ts";

/** Whether a format has given a message another tenant than that of its sender, if the sender has one. */
export function hasOtherTenant(received: Received, ofSender: unknown): boolean {
  const found = isRejected(received) ? received.identity.tenant : received.tenant;
  // A principal in plain JavaScript may return a number.
  const own = typeof ofSender === "number" ? String(ofSender) : ofSender;
  return Boolean(own) && typeof found === "string" && found !== own;
}
