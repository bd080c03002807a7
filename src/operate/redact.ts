import { invalidOption } from "../errors.ts";
import { pointerTree } from "../message/json-pointer.ts";
import { isOwn, withoutConsumer, type Hidden, type Owned } from "../message/hidden.ts";
import { isSecretHeader } from "../message/credential-headers.ts";
import { requestHeader, unsignedHeader } from "../message/stored-webhook.ts";
import { hide, placeholder } from "./hidden-parts.ts";

/** Hides parts of payloads and headers from people. */
export interface Redaction {
  /**
   * The payload's text with `"***"` in place of each redacted part; `undefined` if these parts cannot be found for certain, because it
   * is not JSON or has a key twice. Then nothing of it may be shown. With a `version`, it has placeholders for a repair.
   */
  payload(text: string, version?: string): string | undefined;
  headers(headers: Readonly<Record<string, string>>): Record<string, string>;
  /** The redaction for one message or effect. It hides all that belongs to another consumer. */
  of(item: Owned): Redaction;
  /** The same for a search. Without a consumer, whole payloads are searched. */
  forSearch(item: Owned): Redaction;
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

/** Hides everything, because the consumer that knows what to hide is missing. */
export const foreign: Redaction = {
  namesParts: true,
  payload: () => undefined,
  headers: (headers) => Object.fromEntries(Object.keys(headers).map((name) => [name, "***"])),
  of: () => foreign,
  forSearch: () => foreign,
};

/** Throws `invalid-option` unless `redact` has JSON pointers. */
export function createRedaction(hidden: Hidden = {}): Redaction {
  const { redact = [], redactHeaders = [] } = hidden;
  const root = pointerTree(redact, "redact");
  // Pointers cannot reach into this header, and it holds parts of the same event.
  const withPayload = root.children.size > 0 ? [unsignedHeader] : [];
  // Earlier releases have stored the URL of a webhook with all of its query.
  const names = [requestHeader, ...withPayload, ...redactHeaders];
  const own: Redaction = {
    namesParts: root.children.size > 0,
    payload(text, version) {
      if (root.children.size === 0) return text;
      return hide(text, root, (part) => (version === undefined ? "***" : placeholder(version, part)));
    },
    headers: (headers) =>
      Object.fromEntries(
        Object.entries(headers).map(([name, value]) => [name, isSecretHeader(name, names) ? "***" : value]),
      ),
    of: (item) => (isOwn(hidden, item) ? own : foreign),
    forSearch: (item) => (hidden.owns === withoutConsumer.owns ? own : own.of(item)),
  };
  return own;
}
