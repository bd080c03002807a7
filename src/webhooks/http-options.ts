import { invalidOption } from "../errors.ts";
import type { Inbox } from "../inbox/inbox.ts";
import type { MessageHandler, HandlerContext, HandlerReturn } from "../inbox/handler.ts";
import type { Processed } from "../inbox/outcome.ts";
import type { Format, RawDelivery } from "../message/formats/format.ts";
import { toFormat, type FormatChoice } from "../message/formats/formats.ts";
import type { Message, Received } from "../message/message.ts";
import { schemes } from "../message/senders/older-names.ts";
import {
  questionsOf,
  senderIn,
  type Handshake,
  type SenderDefinition,
  type SignedRequest,
} from "../message/senders/sender.ts";
import type { AnyRequest } from "./read/served-request.ts";
import { credentialHeaders } from "../message/credential-headers.ts";
import { requestHeader } from "../message/stored-webhook.ts";
import { rulesOf } from "../options/rules.ts";
import { wholeNumber } from "../options/whole-number.ts";
import type { Principal } from "./read/idempotency-key.ts";
import type { ProcessAll } from "./keep/in-time.ts";
import {
  createVerify,
  explicitForms,
  guesses,
  handshakeOf,
  verifyOf,
  type ArrivedRequest,
  type Verify,
  type VerifyOption,
} from "./verify/verify.ts";
import { warnOfNames } from "../options/known-options.ts";

export interface RequestContext<Db = unknown> extends HandlerContext<Db> {
  /** The request, for its method, URL and headers. Its body has been read; it is the payload of the message. In `receiver.work()`, reading a secret header throws. */
  readonly request: Request;
}

/**
 * Handles one message of a request. It may also return a `Response`, which is stored in the same transaction and sent again
 * for every duplicate. Any other result is ignored.
 */
export type RequestHandler<Data = unknown, Db = unknown, Result = void> = (
  message: Message<Data>,
  context: RequestContext<Db>,
) => HandlerReturn<Response | Result> | Promise<HandlerReturn<Response | Result>>;

export interface HttpReceiverOptions<Data = unknown, Db = unknown, Result = void> {
  /** The inbox that stores the ids and runs the handler. */
  readonly inbox: Inbox<Data, Db>;
  /** Applies a new message, in the transaction that stores its id. */
  readonly handler: RequestHandler<Data, Db, Result>;
  /** How to find the id: a format (`"stripe"`, `"cloudevents"`, `as4()`, …), or `"idempotency-key"` for an API of your own. */
  readonly identity: FormatChoice | "idempotency-key";
  /** How to check that a request is genuine. Required for `stripe`, `github`, `shopify` and `standard-webhooks`. */
  readonly verify?: VerifyOption | undefined;
  /**
   * Returns who makes the request, or `undefined`, `null` or `false` to refuse it with 401. Required for `"idempotency-key"`. Other formats use
   * only the tenant.
   */
  readonly principal?:
    | ((
        request: ArrivedRequest,
      ) => Principal | undefined | null | false | Promise<Principal | undefined | null | false>)
    | undefined;
  /**
   * The name under which this receiver's messages wait. Set it if a consumer has two receivers of one format. Default: `http:` and
   * the format, such as `http:stripe`.
   */
  readonly source?: string | undefined;
  /**
   * `true`: stores a failed message, responds with 202, and lets the worker retry it. Use it for senders that do not retry. `false`: leaves retries
   * to the sender. Default: true for GitHub, Twilio and Slack. With any other sender preset, the route responds with the error and keeps a fallback copy.
   */
  readonly keepFailed?: boolean | undefined;
  /**
   * How long a webhook waits for its key, a lane or a connection, in milliseconds. After that, the route stores it and responds with 202,
   * provided that a worker or a schedule will apply it. Default: 30% of the sender's timeout with a sender preset, such as 900 for Slack, 1,500
   * for Paddle and 4,500 for Twilio. Without a preset, it is 3,000 for GitHub's format and with `keepFailed`. On a route, or if you set `source`,
   * it is also 3,000 for the Stripe and Standard Webhooks formats, and 1,500 for Shopify's. In all other cases, the webhook keeps waiting.
   */
  readonly storeAfterMs?: number | undefined;
  /**
   * The status for webhooks that need not be sent again: those that are applied, duplicates, ignored, stored or in quarantine. Set 200 for a sender
   * that accepts no other, such as Paddle. A `Response` of the handler is sent as it is. Default: 204, or 202 if the message is not applied yet.
   */
  readonly settledStatus?: number | undefined;
  /** The largest body, in bytes. Raise it for large documents. Default 1 MiB, or 25 MiB in a route for GitHub. */
  readonly maxBodyBytes?: number | undefined;
  /** How long a body may take to arrive, in milliseconds. Raise it for large documents over slow lines. Default 30,000. */
  readonly bodyTimeoutMs?: number | undefined;
  /** The largest response that is stored, in bytes. For AS4, the largest receipt before you sign it. Default 256 KiB. */
  readonly maxAnswerBytes?: number | undefined;
  /**
   * Headers that contain secrets. Messages never contain these, nor Authorization, Proxy-Authorization, Cookie and
   * X-API-Key.
   */
  readonly secretHeaders?: readonly string[] | undefined;
  /** How AS4 receipts and errors are named and signed. */
  readonly as4?: As4Answers | undefined;
}

/** How to answer AS4 messages. */
export interface As4Answers {
  /** The part after the `@` in the message ids of receipts. Default `receiver.invalid`. */
  readonly domain?: string | undefined;
  /** Signs the SOAP envelope of a receipt or an error. The result is stored and sent again for duplicates. */
  readonly sign?:
    | ((
        envelope: string,
        request: SignedRequest,
      ) =>
        | { readonly contentType: string; readonly body: Uint8Array }
        | Promise<{ readonly contentType: string; readonly body: Uint8Array }>)
    | undefined;
}

/** The checked options, with defaults. */
export interface ReceiverSettings {
  /** `undefined` for `"idempotency-key"`. */
  readonly format: Format | undefined;
  readonly verify: Verify | undefined;
  /** Set if the route has a sender. Returns the answer to a request that is not a message. */
  readonly handshake: ((request: ArrivedRequest) => Promise<Handshake | undefined>) | undefined;
  /** False for AS4 and an Idempotency-Key. */
  readonly isWebhook: boolean;
  readonly source: string;
  readonly keepFailed: boolean;
  /** Whether a webhook that is answered with a failure leaves a copy, in case its sender does not repeat it. */
  readonly keepsCopy: boolean;
  /** See `Rules.keepsEveryWebhook`. */
  readonly keepsAll: boolean;
  /** The types that leave no copy. See `questionTypes`. */
  readonly questions: readonly string[];
  /** Whether its options say that no caller may get 202 in place of the handler's answer. */
  readonly isHook: boolean;
  /** `undefined`: a message that waits is never stored. */
  readonly storeAfterMs: number | undefined;
  readonly settledStatus: number | undefined;
  /** Whether requests come only from authenticated senders. */
  readonly knowsSenders: boolean;
  readonly methods: readonly string[];
  readonly maxBodyBytes: number;
  readonly bodyTimeoutMs: number;
  readonly maxAnswerBytes: number;
  readonly secretHeaders: ReadonlySet<string>;
  /** Headers with an id or a signature, which must not be repeated. */
  readonly singleHeaders: readonly string[];
}

/** A request that passed all checks. */
export interface VerifiedRequest<Data> {
  readonly request: AnyRequest;
  readonly signed: SignedRequest;
  readonly delivery: RawDelivery;
  readonly options: HttpReceiverOptions<Data>;
  /** The bound handler. */
  readonly handler: MessageHandler<Data>;
  readonly settings: ReceiverSettings;
  /** Processes webhooks, and stores those that must not be left to their sender. Resolves with the outcomes to answer with. */
  readonly settle: (messages: readonly Received[], process: ProcessAll) => Promise<Processed[]>;
  /** The time in milliseconds since 1970. */
  readonly now: () => number;
}

const alwaysSecret = [...credentialHeaders, requestHeader];

/** Returns the names of the headers that are never stored, in lower case. */
export const secretHeadersOf = ({
  secretHeaders = [],
}: Pick<HttpReceiverOptions, "secretHeaders">): ReadonlySet<string> =>
  new Set([...alwaysSecret, ...secretHeaders].map((name) => name.toLowerCase()));

/** Leaves the handler most of the time that its sender waits. */
export const storeAfterMsOf = ({ timeoutMs }: Pick<SenderDefinition, "timeoutMs">): number =>
  Math.round(timeoutMs * 0.3);

/** An unknown sender that repeats may need the handler's own response, so its webhooks are not stored. */
function usualStoreAfterMs(named: SenderDefinition | undefined, keepFailed: boolean): number | undefined {
  return named ? storeAfterMsOf(named) : keepFailed ? 3_000 : undefined;
}

/** Checks the options. `now` returns the time in milliseconds since 1970. Throws `invalid-option`. */
export function receiverSettings<Data>(
  options: HttpReceiverOptions<Data>,
  now: () => number,
): ReceiverSettings {
  const { inbox, handler, identity, verify, principal } = options;
  if (typeof inbox?.process !== "function") throw invalidOption("inbox must be made by createInbox.");
  if (typeof handler !== "function")
    throw invalidOption("handler must be a function that takes one message.");
  if (!rulesOf(options).infersMeaning && typeof verify === "function" && guesses in verify)
    throw invalidOption(`A route cannot use verifiedBy, which guesses what a check meant. ${explicitForms}`);
  warnOfNames("as4.", options.as4, { domain: true, sign: true });
  const format = identity === "idempotency-key" ? undefined : toFormat(identity);
  if (format === undefined && typeof principal !== "function") {
    throw invalidOption(
      'identity: "idempotency-key" needs the option principal, which says who makes a request. Otherwise one caller could get the response of another.',
    );
  }
  const chosen = senderIn(options);
  const named = Object.values(schemes).find(({ name }) => name === format?.name);
  if (named !== undefined && (verify ?? chosen) === undefined) {
    throw invalidOption(
      `identity: "${named.name}" needs the option verify. Otherwise anyone could use up the id of a genuine message. Set verify: false if a proxy in front of the receiver verifies requests.`,
    );
  }
  // The name of a format that wraps others includes theirs.
  const wrapped = Object.values(schemes).filter(({ name }) =>
    new RegExp(`\\b${name}\\b`).test(format?.name ?? ""),
  );
  const senders = chosen === undefined ? wrapped : [chosen.sender];
  const largest = rulesOf(options).takesLargestRequest ? wrapped.map((one) => one.maxBodyBytes ?? 0) : [];
  const usualBodyBytes = Math.max(1_048_576, ...largest);
  const maxBodyBytes = wholeNumber("maxBodyBytes", options.maxBodyBytes, usualBodyBytes, 1, 1_073_741_824);
  const {
    source = `http:${format?.name ?? "idempotency-key"}`,
    keepFailed = senders.some(({ repeats }) => !repeats),
  } = options;
  if (typeof source !== "string" || source === "") throw invalidOption("source must be a name.");
  if (typeof keepFailed !== "boolean") throw invalidOption("keepFailed must be true or false.");
  const isWebhook = format !== undefined && format.name !== "as4";
  if (keepFailed && !isWebhook)
    throw invalidOption("keepFailed is for webhooks. Senders of AS4 or of an Idempotency-Key send again.");
  for (const name of ["settledStatus", "storeAfterMs"] as const) {
    if (options[name] !== undefined && !isWebhook)
      throw invalidOption(`${name} is for webhooks. AS4 and an Idempotency-Key have responses of their own.`);
  }
  // Another handler may share the default source, in a process that we cannot see. So what its sender repeats is not stored under that name unasked.
  const storesUnasked = keepFailed || options.source !== undefined;
  const { settledStatus, storeAfterMs = storesUnasked ? usualStoreAfterMs(named, keepFailed) : undefined } =
    options;
  inbox.answers.check(!isWebhook);
  return {
    format,
    isWebhook,
    source,
    keepFailed,
    keepsAll: rulesOf(options).keepsEveryWebhook,
    questions: keepFailed ? [] : senders.flatMap(questionsOf),
    isHook: options.keepFailed === false && senders.some(({ timeoutMs }) => storeAfterMs! > timeoutMs),
    keepsCopy:
      rulesOf(options).keepsEveryWebhook &&
      isWebhook &&
      senders.length > 0 &&
      !keepFailed &&
      options.keepFailed === undefined,
    storeAfterMs:
      storeAfterMs === undefined ? undefined : wholeNumber("storeAfterMs", storeAfterMs, 1, 1, 86_400_000),
    settledStatus:
      settledStatus === undefined ? undefined : wholeNumber("settledStatus", settledStatus, 200, 200, 299),
    maxBodyBytes,
    verify: chosen !== undefined && verify === undefined ? verifyOf(chosen, now) : createVerify(verify, now),
    handshake: chosen && handshakeOf(chosen, now),
    knowsSenders: (verify ?? principal ?? chosen) !== undefined,
    methods: format === undefined ? ["POST", "PATCH"] : ["POST"],
    bodyTimeoutMs: wholeNumber("bodyTimeoutMs", options.bodyTimeoutMs, 30_000, 1, 86_400_000),
    maxAnswerBytes: wholeNumber("maxAnswerBytes", options.maxAnswerBytes, 262_144, 0, 67_108_864),
    secretHeaders: secretHeadersOf(options),
    singleHeaders: [
      ...(format?.identityHeaders ?? []),
      ...((typeof verify === "object" ? schemes[verify.scheme] : chosen?.sender)?.signatureHeaders ?? []),
    ],
  };
}
