import { isRejected, type Received } from "./message.ts";

/** Whether a format has given a message another tenant than that of its sender, if the sender has one. */
export function hasOtherTenant(received: Received, ofSender: string | undefined): boolean {
  const found = isRejected(received) ? received.identity.tenant : received.tenant;
  return Boolean(ofSender) && typeof found === "string" && found !== ofSender;
}
