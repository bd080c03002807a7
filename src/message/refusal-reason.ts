/** The likely cause of a route's refusals, by their reason. A stranger chooses the request, so the reasons are a closed set. */
export const likelyCauses = {
  "signature-invalid": "the sender and the service have different secrets, or a proxy changes the body",
  "signature-missing": "the sender has no secret, or a proxy removes the signature's header",
  "timestamp-stale": "this server's clock is wrong, or requests arrive later than toleranceMs allows",
  "not-authenticated":
    "the caller's key or token has changed, so principal or the handshake does not know it",
  "other-tenant": "principal returns another tenant than the messages name",
  "method-not-allowed": "the sender does not use POST, or a redirect turns its requests into GET",
  "too-large": "the requests are larger than maxBodyBytes, or than the format allows",
  "body-incomplete": "a proxy cuts the requests off, or they take longer than bodyTimeoutMs",
  "encoding-not-supported": "the sender or a proxy compresses the body",
  "header-repeated": "a proxy repeats a header that holds the id or the signature",
  "idempotency-key": "callers send no valid Idempotency-Key",
  unreadable: "the route's format does not fit what the sender sends",
  "receiver-error":
    "the secret is not set, verify or principal throws, or a body parser runs first. The log has the error",
  other: "the route's own receiver answers with a 4xx status",
  paused: "the route was paused, and it stores no webhooks",
  "database-unavailable": "the database did not answer, took no writes, or had no free connection",
} as const;

/**
 * Why a route has refused a request. Later releases may add reasons.
 *
 * @remarks
 * The reasons have these statuses:
 * - 400: `header-repeated`, `idempotency-key`, `unreadable` and `body-incomplete`, which can also be 408. A verified
 *   webhook that cannot be read goes to quarantine instead.
 * - 401: `signature-invalid`, `signature-missing`, `timestamp-stale` and `not-authenticated`. A caller gets the same
 *   response for the first three. Any refusal by your own `verify`, or of a Pub/Sub token, counts as `signature-invalid`.
 * - 403: `other-tenant`. 405: `method-not-allowed`. 413: `too-large`. 415: `encoding-not-supported`.
 * - 503: `receiver-error`, `paused` and `database-unavailable`, which can also be 500, and is counted when the database is
 *   back. The last two never make a route count as refusing.
 * - `other` is a 4xx status of your own `webhook.receiver`. Its 401 and 403 count as `not-authenticated`, and its 405 and
 *   413 as above.
 *
 * A load balancer's probe is not counted: a GET, HEAD or OPTIONS request without the sender's signature.
 */
export type RefusalReason = keyof typeof likelyCauses;

/** Why a route has answered a valid request with an error, and has stored nothing. */
export type TurnAwayReason = Extract<RefusalReason, "paused" | "database-unavailable">;

/** What operators must know about a pause. */
export const turnAwayAdvice =
  "A route whose callers act on its answer, as with keepFailed: false, answers 503 during a pause, and stores nothing. They must repeat those requests after the resume.";

/** Whether a scanner that knows nothing about the sender is refused for this reason. */
export const isStray = (reason: RefusalReason): boolean =>
  reason === "method-not-allowed" || reason === "signature-missing";
