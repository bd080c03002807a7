import type { MessageHandler } from "../../../src/index.ts";
import { payment, type Shop } from "../shop.ts";
import { resultOf } from "../../support/failed-call.ts";

/** Gives these messages to the consumer "scans", one after another. The message "huge" times out, and all others succeed. */
export async function scan({ route, book }: Shop, ids: readonly string[]): Promise<void> {
  const handler: MessageHandler = (message, context) =>
    message.id === "huge"
      ? Promise.reject(new DOMException("The operation timed out.", "TimeoutError"))
      : book("scans")(message, context);
  const scans = route("scans", { handler });
  for (const id of ids) await scans.process(payment(id)).catch(resultOf);
}
