import { InboxError, invalidOption } from "../errors.ts";
import { pointerTree } from "../message/json-pointer.ts";
import { readJson } from "../message/json-document.ts";
import { isSecretHeader } from "../message/credential-headers.ts";
import { requestHeader, unsignedHeader } from "../message/stored-webhook.ts";
import { decodeUtf8 } from "../message/utf8.ts";
import { hide, mask, putBack } from "./hidden-parts.ts";

/** Hides parts of payloads and headers from people. */
export interface Redaction {
  /**
   * The payload's text with `"***"` in place of each redacted part; `undefined` if these parts cannot be found for certain, because it
   * is not JSON or has a key twice. Then nothing of it may be shown.
   */
  payload(text: string): string | undefined;
  headers(headers: Readonly<Record<string, string>>): Record<string, string>;
  /** An edited payload with the redacted parts of the original in place of `"***"`. Throws `decision-needs` if it cannot tell which. */
  restore(edited: Uint8Array | string, original: Uint8Array | null): Uint8Array | string;
  /** Whether any part of payloads is redacted. */
  readonly namesParts: boolean;
}

/** What a consumer hides from operators. */
export interface RedactionOptions {
  /**
   * JSON pointers (RFC 6901) of redacted parts of payloads. `*` stands for every member or item.
   *
   * @remarks
   * Their values are masked in the errors of handlers and destinations, before those are stored, logged or passed to your code. A value
   * of up to seven characters is masked only as a whole word, and one of up to two only in quotes or parentheses.
   *
   * It also covers a destination's response, and JSON in its errors. There, `/card/number` hides every field `number`, at any depth. A
   * response that is not a JSON object or a list of objects is hidden as a whole. A search reads an error only up to its first hidden
   * field.
   *
   * If you set it, Adyen's unsigned fields are hidden too.
   */
  readonly redact?: readonly string[] | undefined;
  /**
   * Names of further secret headers. They are hidden, masked in errors, and left out of exports and of a destination's history. Credentials
   * always are, such as authorization, cookie, and each name with "token", "secret" or "password". Signatures are always hidden.
   */
  readonly redactHeaders?: readonly string[] | undefined;
}

/** Throws `invalid-option` if `given` has a list that the consumer lacks, because that list would hide nothing. */
export function refuseStrayLists(where: string, given: object, consumer: RedactionOptions = {}): void {
  const lines = (["redact", "redactHeaders"] as const).flatMap((name) => {
    const list: unknown = Reflect.get(given, name);
    const isStray = Array.isArray(list) && list.some((item: string) => !consumer[name]?.includes(item));
    return isStray ? [`\n  ${name}: ${JSON.stringify(list)},`] : [];
  });
  if (lines.length > 0)
    throw invalidOption(
      `Only a consumer hides fields and headers. Move this from ${where} into defineConsumer:${lines.join("")}`,
    );
}

/** Throws `invalid-option` unless `redact` has JSON pointers. */
export function createRedaction({ redact = [], redactHeaders = [] }: RedactionOptions = {}): Redaction {
  const root = pointerTree(redact, "redact");
  // Pointers cannot reach into this header, and it holds parts of the same event.
  const withPayload = root.children.size > 0 ? [unsignedHeader] : [];
  // Earlier releases have stored the URL of a webhook with all of its query.
  const names = [requestHeader, ...withPayload, ...redactHeaders];
  return {
    namesParts: root.children.size > 0,
    payload(text) {
      if (root.children.size === 0) return text;
      return typeof readJson(text) === "string" ? undefined : hide(text, [root]);
    },
    restore(edited, original) {
      const text = typeof edited === "string" ? edited : decodeUtf8(edited);
      if (root.children.size === 0 || text === undefined || !text.includes(mask)) return edited;
      const fault = readJson(text);
      if (typeof fault === "string")
        throw new InboxError(
          "decision-needs",
          `The payload is not valid JSON, so hidden parts cannot keep their values: ${fault}.`,
        );
      return putBack([root], text, original === null ? undefined : decodeUtf8(original));
    },
    headers: (headers) =>
      Object.fromEntries(
        Object.entries(headers).map(([name, value]) => [name, isSecretHeader(name, names) ? "***" : value]),
      ),
  };
}
