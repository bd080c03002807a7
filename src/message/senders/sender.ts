import type { Format } from "../formats/format.ts";
import type { Query } from "../query.ts";

/** The headers and the raw body of a request. */
export interface SignedRequest {
  /** The request's headers. */
  readonly headers: Headers;
  /** The body, exactly as it arrived. */
  readonly body: Uint8Array;
}

/** What `verify` and `principal` get: all that a sender may sign, and a way to look up a secret or a caller. */
export interface ArrivedRequest extends SignedRequest {
  /**
   * The URL that the sender has called, with its query. Behind a proxy, the protocol and the host are those of `X-Forwarded-Proto` and
   * `X-Forwarded-Host`, or of `Forwarded`. Anyone can set these headers, so use the URL only to check a signature.
   */
  readonly url: string;
  /** The request, for its method. Its body has been read. */
  readonly request: Request;
  /** Queries the consumer's database, beside the pool: `query("select … where token = $1", [token])`. If it fails, the request gets 503. */
  readonly query: Query;
}

/** What the functions of a sender get from the route: its `secret`, and the options that the sender `needs`. */
export type SenderSettings<Needs extends string = never> = Readonly<Record<Needs | "secret", string>>;

/**
 * Tells `verify` whether a signed time, in seconds since 1970, is within the route's `toleranceMs` of now.
 *
 * That is 5 minutes by default.
 */
export type IsFresh = (seconds: string | null | undefined) => boolean;

/** The answer to a request that is not a message. It is sent with status 200. Give either `text` or `json`. */
export interface Handshake {
  /** The body, as `text/plain`. */
  readonly text?: string | undefined;
  /** The body, as `application/json`. */
  readonly json?: unknown;
  /** For a handshake without the usual signature: whether its token is right. Anything but `true` gives 401. Default: `verify` decides. */
  readonly verified?: boolean | undefined;
}

/** A request that the test kit is about to send. */
export interface RequestToSign {
  /** The body. */
  readonly body: Buffer;
  /** The whole URL. */
  readonly url: string;
  /** The `id` that the test has given, if the format reads the id from a header. Otherwise empty. */
  readonly id: string;
  /** The time in seconds since 1970. */
  readonly seconds: number;
}

/** All that belongs to one sender of webhooks. `Needs`: the names of its options besides `secret`. */
export interface SenderDefinition<Needs extends string = never> {
  /** The sender's name, for errors. */
  readonly name: string;
  /** The names of options that each route must give as texts, besides `secret`. */
  readonly needs?: readonly Needs[] | undefined;
  /** Makes the format, which finds each message's id, key and type. Each payload must be JSON. `producer` is the route's, if it gives one. */
  format(settings: SenderSettings<NoInfer<Needs>> & { readonly producer?: string | undefined }): Format;
  /** Returns `true` for a genuine request. If it throws, the request gets 503. With a list of secrets, it is called for each until one fits. */
  verify(
    request: ArrivedRequest,
    settings: SenderSettings<NoInfer<Needs>> & { readonly isFresh: IsFresh },
  ): boolean | Promise<boolean>;
  /**
   * Returns the answer if a GET or POST is a handshake, and otherwise `undefined`. It runs before `verify`, so anyone may
   * have sent the request.
   *
   * @remarks
   * The route stores nothing for a handshake, and always responds to HEAD with 200.
   */
  handshake?(request: ArrivedRequest, settings: SenderSettings<NoInfer<Needs>>): Handshake | undefined;
  /** Signs a request for the test kit. Returns the headers to add, and a new body if the signature is inside it. Default: it is sent unsigned. */
  sign?(
    request: RequestToSign,
    settings: SenderSettings<NoInfer<Needs>>,
  ): { readonly headers?: Readonly<Record<string, string>>; readonly body?: string };
  /** Says what is wrong with a secret, such as `"must be hex"`, so that the route does not start. Returns `undefined` for a good one. */
  faultOfSecret?(secret: string): string | undefined;
  /** The headers that `verify` reads. A request that repeats one of them gets 400. */
  readonly signatureHeaders?: readonly string[] | undefined;
  /** The headers that the vendor documents, apart from signatures and credentials. Its routes store them, and their handlers can read them. */
  readonly keepHeaders?: readonly string[] | undefined;
  /** Set it if `verify` reads the URL only because the signature covers it. Otherwise a URL that it has read counts as a credential. */
  readonly signsUrl?: boolean | undefined;
  /** What the sender posts. The test kit encodes its `json` that way. Default `application/json`. */
  readonly contentType?: "application/json" | "application/x-www-form-urlencoded" | undefined;
  /** The only status that the sender counts as delivered. Default: any 2xx. */
  readonly deliveredStatus?: number | undefined;
  /** Whether the sender repeats a failed request for hours. If not, a webhook that fails gets 202. The route stores and retries it either way. */
  readonly repeats: boolean;
  /** How long the sender waits for an answer, in milliseconds. A webhook that has waited for 30% of that time is stored and answered. */
  readonly timeoutMs: number;
  /** The sender's largest request, in bytes. Default 1 MiB. */
  readonly maxBodyBytes?: number | undefined;
}

/** Marks the types of a built-in sender whose webhooks ask for a decision. The vendor acts on an error, so such a webhook is never stored. */
export const questionTypes: unique symbol = Symbol.for("transactional-inbox.question-types") as never;

/** Returns those types. */
export const questionsOf = (sender: SenderDefinition): readonly string[] =>
  (sender as { readonly [questionTypes]?: readonly string[] })[questionTypes] ?? [];

/** A sender with the options that one route has given it. They are checked only when the route's receiver is made. */
export interface ChosenSender {
  readonly sender: SenderDefinition;
  readonly format: Format;
  readonly secret: unknown;
  readonly toleranceMs: number | undefined;
  readonly needed: Readonly<Record<string, unknown>>;
  /** The names of the given options that `format` was made with. */
  readonly formatOptions: readonly string[];
}

/** Where a route's `webhook`, and the options of its receiver, hold the sender. Commands may be another copy of this package. */
export const ofSender: unique symbol = Symbol.for("transactional-inbox.sender") as never;

/** Returns the sender of a route's `webhook` or of a receiver's options, if they have one. */
export const senderIn = (options: object | undefined): ChosenSender | undefined =>
  (options as { readonly [ofSender]?: ChosenSender } | undefined)?.[ofSender];
