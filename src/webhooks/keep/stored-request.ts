import { PermanentError } from "../../errors.ts";
import { ensureRequestState } from "../../inbox/stored-webhooks/request-state.ts";
import type { Message, Received } from "../../message/message.ts";
import { showValue } from "../../util/show-value.ts";
import { requestHeader, requestIn } from "../../message/stored-webhook.ts";
import type { AnyRequest } from "../read/served-request.ts";

/** Notes the request of webhooks, so that it is stored with any of them that has to wait. */
export function noteRequest(webhooks: readonly Received[], request: AnyRequest, source: string): void {
  const webhook = { request, source };
  for (const message of webhooks) ensureRequestState(message).webhook = webhook;
}

/** Stands in for the request of a stored message. It throws for a part that is not stored, because a guess could change the wrong row. */
export function requestOf(message: Message, secretHeaders: ReadonlySet<string>): Request {
  const stored = requestIn(message);
  const request = new Request("http://localhost/", { method: "POST" });
  for (const [name, value] of Object.entries(message.headers)) {
    try {
      if (name !== requestHeader) request.headers.set(name, value);
    } catch {
      // A format has made this header, and HTTP cannot carry it. It is in `message.headers`.
    }
  }
  refuseDropped(request.headers, new Set(stored?.dropped ?? secretHeaders), stored?.isCopy === true);
  if (stored !== undefined)
    return Object.defineProperties(request, { url: { value: stored.url }, method: { value: stored.method } });
  const get = (): never => {
    throw new PermanentError("The URL and method of this request are not stored. Use the message instead.");
  };
  return Object.defineProperties(request, { url: { get }, method: { get } });
}

/** `null` would say that the sender did not send the header. A copy stays out of quarantine, because its sender's repeat has the header. */
function refuseDropped(headers: Headers, dropped: ReadonlySet<string>, isCopy: boolean): void {
  for (const method of ["get", "has"] as const) {
    const read = headers[method].bind(headers);
    const value = (name: string): unknown => {
      if (!dropped.has(name.toLowerCase())) return read(name);
      throw new (isCopy ? Error : PermanentError)(
        `The header ${showValue(name)} is not stored with this webhook, because it is secret or the format leaves it out. Read it in verify or principal, and use the message in the handler.`,
      );
    };
    Object.defineProperty(headers, method, { value });
  }
}
