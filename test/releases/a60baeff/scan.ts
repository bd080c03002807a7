import type { MessageHandler } from "../../../src/index.ts";
import { payment, type Shop } from "../shop.ts";

/** Gives these messages to the consumer "scans", one after another. The message "huge" times out, and all others succeed. */
export async function scan({ inbox, book }: Shop, ids: readonly string[]): Promise<void> {
  const scans = inbox("scans");
  const handler: MessageHandler = (message, context) =>
    message.id === "huge"
      ? Promise.reject(new DOMException("The operation timed out.", "TimeoutError"))
      : book("scans")(message, context);
  for (const id of ids) await scans.process(payment(id), handler);
}
