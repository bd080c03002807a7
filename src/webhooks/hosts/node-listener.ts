import type { IncomingMessage, ServerResponse } from "node:http";
import { toRequest } from "../read/node-request.ts";

/** A listener for `node:http`, `node:https`, and frameworks that pass on their requests and responses. */
export type NodeListener = (request: IncomingMessage, response: ServerResponse) => void;

// If a request is refused before its body has arrived, the sender gets this time to read the answer.
const lingerMs = 1_000;

/** Makes a listener of a receiver. If a framework reads the body first, it must keep the raw bytes in `rawBody` or `body`. */
export const toNodeListener =
  (receiver: (request: Request) => Promise<Response>): NodeListener =>
  (incoming, outgoing) =>
    void sendResponse(incoming, outgoing, () => receiver(toRequest(incoming)));

/** Sends the response that `respond` gives, or 400 if it throws. Never rejects. */
export async function sendResponse(
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  respond: () => Promise<Response>,
): Promise<void> {
  try {
    const response = await respond();
    const body = response.body === null ? "" : Buffer.from(await response.arrayBuffer());
    const rest = !incoming.readableEnded && !incoming.destroyed;
    // Otherwise, the rest of the body would be read as the next request.
    if (rest) outgoing.setHeader("connection", "close");
    outgoing.writeHead(response.status, Object.fromEntries(response.headers));
    outgoing.end(body, () => {
      if (rest) discardRest(incoming);
    });
  } catch {
    // The request has no valid URL or headers, or the response cannot be sent.
    if (!outgoing.headersSent) outgoing.writeHead(400, { connection: "close" });
    outgoing.end();
  }
}

/** Closing a connection with unread bytes resets it, and the sender might not see the answer. */
function discardRest(incoming: IncomingMessage): void {
  const timer = setTimeout(() => incoming.destroy(), lingerMs);
  incoming.once("close", () => clearTimeout(timer));
  incoming.removeAllListeners("data");
  incoming.resume();
}
