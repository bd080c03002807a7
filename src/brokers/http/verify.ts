import { KeyObject } from "node:crypto";
import { InboxError } from "../../errors.ts";
import { refuseOption } from "../../message/refuse-option.ts";
import type { Log } from "../../observe/log.ts";
import { warnOfNames, warnOfOption } from "../../options/known-options.ts";
import { schemes, type Scheme, type SchemeName, type SignedRequest } from "./signature-schemes.ts";

/** A built-in signature scheme. */
export interface SchemeOptions {
  /** How the sender signs its requests. */
  readonly scheme: SchemeName;
  /** The secret as the vendor shows it, or a public key of Standard Webhooks. Give a list while you replace one. */
  readonly secret: string | readonly string[];
  /**
   * How far the signed time may be from this machine's, in milliseconds. Raise it if something forwards webhooks with a
   * delay. GitHub and Shopify sign no time. Default 300,000.
   */
  readonly toleranceMs?: number | undefined;
}

/** All that a sender may sign. */
export interface ArrivedRequest extends SignedRequest {
  /**
   * The URL that the sender has called, with its query. Behind a proxy, the protocol and the host are those of `X-Forwarded-Proto` and
   * `X-Forwarded-Host`, or of `Forwarded`. Anyone can set these headers, so use the URL only to check a signature.
   */
  readonly url: string;
  /** The request, for its method. Its body has been read. */
  readonly request: Request;
}

/**
 * How to check that a request is genuine: a built-in scheme, or a function that gets the raw body and returns `true` for
 * genuine requests. `false`: a proxy in front of the receiver has checked it.
 */
export type VerifyOption = SchemeOptions | ((request: ArrivedRequest) => boolean | Promise<boolean>) | false;

export type Verify = (request: ArrivedRequest) => boolean | Promise<boolean>;

/** Marks a function that `verifiedBy` has made. */
export const guesses: unique symbol = Symbol.for("transactional-inbox.verifiedBy") as never;

/** The two ways in which a check can say yes. */
export const explicitForms =
  "Give verify a function that returns true for a genuine request, or use unlessThrows(check) for a library that throws.";

const receiverLog: unique symbol = Symbol("log of the receiver");

/** Lets `warnOfCheck` find the receiver's log, also through a user's own function around the helper. */
export const withLog = (request: ArrivedRequest, log: Log): ArrivedRequest =>
  Object.assign({ [receiverLog]: log }, request);

/** Warns of a check's result, in the log of the receiver that got the request. */
export function warnOfCheck(request: ArrivedRequest & { readonly [receiverLog]?: Log }, text: string): void {
  const log = request[receiverLog];
  if (log === undefined) warnOfOption(text);
  else log.repeated("warn", text, text);
}

/**
 * Makes the function that checks requests. Throws `invalid-option`, without showing a secret. `now`: in milliseconds since
 * 1970.
 */
export function createVerify(option: SchemeOptions, now: () => number): (request: SignedRequest) => boolean;
export function createVerify(option: VerifyOption | undefined, now: () => number): Verify | undefined;
export function createVerify(option: VerifyOption | undefined, now: () => number): Verify | undefined {
  if (option === undefined || option === false) return undefined;
  if (typeof option === "function") return option;
  warnOfNames("verify.", option, { scheme: true, secret: true, toleranceMs: true });
  const { scheme: name, secret, toleranceMs = 300_000 } = option;
  if (!Object.hasOwn(schemes, name)) {
    refuseOption(`verify.scheme must be one of ${Object.keys(schemes).join(", ")}`, name);
  }
  if (!Number.isFinite(toleranceMs) || toleranceMs < 0) {
    refuseOption("verify.toleranceMs must be a number of milliseconds, 0 or more", toleranceMs);
  }
  const scheme = schemes[name];
  const secrets = typeof secret === "string" ? [secret] : secret;
  const keys = Array.isArray(secrets) ? secrets.flatMap((one: unknown) => keysOf(scheme, one)) : [];
  if (keys.length === 0 || keys.some((key) => key === undefined)) {
    throw new InboxError(
      "invalid-option",
      `verify.secret must be a secret of ${name}${name === "standard-webhooks" ? " (whsec_ and base64), its public key (whpk_)" : ""}, or a list of them.`,
    );
  }
  const settings = {
    keys: keys.filter((key) => Buffer.isBuffer(key)),
    publicKeys: keys.filter((key) => key instanceof KeyObject),
    toleranceMs,
    now,
  };
  return (request) => scheme.verify(request, settings);
}

/** A secret from a file often ends with a line break. If white space can be part of the secret, both forms count. */
function keysOf(scheme: Scheme, secret: unknown): readonly (Buffer | KeyObject | undefined)[] {
  if (typeof secret !== "string" || secret.trim() === "") return [undefined];
  const trimmed = secret.trim();
  const exact = secret === trimmed ? undefined : scheme.key(secret);
  return [scheme.key(trimmed) ?? scheme.publicKey?.(trimmed), ...(exact === undefined ? [] : [exact])];
}
