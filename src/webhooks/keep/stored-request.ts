import { InboxError, PermanentError } from "../../errors.ts";
import { SecretNotStored } from "../../inbox/failure/failure.ts";
import { requestStateOf } from "../../inbox/stored-webhooks/request-state.ts";
import { shownAs } from "../../message/create-message.ts";
import type { Message } from "../../message/message.ts";
import { showValue } from "../../util/show-value.ts";
import { requestHeader, requestIn } from "../../message/stored-webhook.ts";
import { onReading, type Reading, type SecretNames } from "./request-secrets.ts";

/** Stands in for the request of a stored message. It throws for a part that is not stored, because a guess could change the wrong row. */
export function requestOf(message: Message, names: SecretNames): Request {
  const stored = requestIn(message);
  const request = new Request("http://localhost/", { method: "POST" });
  for (const [name, value] of Object.entries(message.headers)) {
    try {
      if (name !== requestHeader) request.headers.set(name, value);
    } catch {
      // A format has made this header, and HTTP cannot carry it. It is in `message.headers`.
    }
  }
  if (stored !== undefined)
    Object.defineProperties(request, {
      url: { value: stored.url, configurable: true },
      method: { value: stored.method },
    });
  const { dropped = [...names.withheld], secretParameters = [] } = stored ?? {};
  const secretHeaders = stored?.dropped?.filter((name) => names.has(name)) ?? [];
  onReading(request, { dropped, secretHeaders, secretParameters }, (name, of) =>
    refuseReading(message, name, of),
  );
  if (stored !== undefined) return request;
  const get = (): never => {
    throw new PermanentError("The URL and method of this request are not stored. Use the message instead.");
  };
  return Object.defineProperties(request, { url: { get }, method: { get } });
}

/**
 * Returns a webhook as its handler gets it. A delivery shows its secret headers, and a stored webhook throws for them. They are not
 * enumerable, so a handler that passes all headers on does not store them.
 */
export function withSecretHeaders<Data>(message: Message<Data>, names: SecretNames): Message<Data> {
  const secrets = requestStateOf(message)?.webhook?.secrets;
  const all = secrets === undefined ? (requestIn(message)?.dropped ?? []) : [...secrets.headers.keys()];
  const missing = all.filter(
    (name) => names.has(name) && !names.withheld.has(name) && !(name in message.headers),
  );
  if (missing.length === 0) return message;
  const headers = { ...message.headers };
  for (const name of missing) {
    const get = (): string | undefined => {
      if (secrets === undefined) return refuseReading(message, name, "header");
      secrets.wereRead = true;
      return secrets.headers.get(name);
    };
    Object.defineProperty(headers, name, { get });
  }
  return shownAs(message, { headers });
}

/** `null` would say that the sender did not send it. A copy stays out of quarantine, because its sender's repeat has the value. */
function refuseReading(message: Message, name: string, of: Reading): never {
  const text =
    of === "all headers"
      ? `The handler lists all headers of its request, but the secret header ${showValue(name)} is not stored with this webhook. List message.headers instead, which never has a secret.`
      : `The ${of} ${showValue(name)} is not stored with this webhook, because it is secret or the format leaves it out. Read it in verify or principal, and use the message in the handler. ` +
        `If only its name looks secret, give the webhook notSecret: [${showValue(name)}].`;
  throw requestIn(message)?.isCopy === true ? new SecretNotStored(text) : new InboxError("not-stored", text);
}
