import { codeOf } from "../errors.ts";
import { isStoreAway } from "../inbox/failure/classify-error.ts";
import type { RouteEngine } from "../inbox/engine.ts";
import type { Processed } from "../message/outcome.ts";
import type { RouteRequests } from "../inbox/report/route-requests.ts";
import { requestStateOf } from "../inbox/stored-webhooks/request-state.ts";
import type { Received } from "../message/message.ts";
import { schemes } from "../message/senders/older-names.ts";
import { senderIn } from "../message/senders/sender.ts";
import type { RefusalReason } from "../message/refusal-reason.ts";
import { Refusal } from "./answer/problem.ts";
import type { ReceiverOptions } from "./http-options.ts";
import type { HttpReceiver } from "./receiver.ts";
import { StaleRefusal } from "./verify/authenticate.ts";

/** By the code of the response. Any other code comes from a format. */
const reasons: Readonly<Record<string, RefusalReason>> = {
  "signature-invalid": "signature-invalid",
  "not-authenticated": "not-authenticated",
  "other-tenant": "other-tenant",
  "method-not-allowed": "method-not-allowed",
  "body-too-large": "too-large",
  "receipt-too-large": "too-large",
  "too-large": "too-large",
  "body-incomplete": "body-incomplete",
  "body-too-slow": "body-incomplete",
  "encoding-not-supported": "encoding-not-supported",
  "header-repeated": "header-repeated",
  "idempotency-key-missing": "idempotency-key",
  "idempotency-key-invalid": "idempotency-key",
};

/** Tells the operator why a request did not pass. The response tells a stranger less about its signature. Returns `undefined` for a probe. */
export function refusalReason(
  error: unknown,
  request: Pick<Request, "method" | "headers">,
  options: ReceiverOptions,
): RefusalReason | undefined {
  if (!(error instanceof Refusal)) return "receiver-error";
  if (error instanceof StaleRefusal) return "timestamp-stale";
  const reason = reasons[error.problem.code] ?? "unreadable";
  const signed = isSigned(request.headers, options);
  // A redirect may turn a webhook into a GET, but leaves its signature.
  if (reason === "method-not-allowed" && mayBeProbe(request) && signed !== true) return undefined;
  return reason === "signature-invalid" && signed === false ? "signature-missing" : reason;
}

/** Whether a request has a method that load balancers and monitors use. */
export const mayBeProbe = ({ method }: Pick<Request, "method">): boolean =>
  ["GET", "HEAD", "OPTIONS"].includes(method);

/** `undefined` if we do not know which headers have the signature, as with a function of the user's. */
function isSigned(headers: Headers, options: ReceiverOptions): boolean | undefined {
  const { verify } = options;
  if (typeof verify === "function") return undefined;
  const sender = verify ? schemes[verify.scheme] : senderIn(options)?.sender;
  const names = sender?.signatureHeaders ?? [];
  return names.length === 0 ? undefined : names.some((name) => headers.has(name));
}

/** Counts a request if a pause or an outage has left one of its messages to the sender. Other failures are recorded as attempts. Never rejects. */
export function countTurnedAway(
  { requests }: RouteEngine,
  messages: readonly Received[],
  outcomes: readonly Processed[],
): Promise<void> | undefined {
  const errors = messages.flatMap((one, i) => {
    const { settle, error } = outcomes[i]!;
    const storing = requestStateOf(one)?.storing;
    return settle === "ack" || storing?.settle === "ack" ? [] : [error, storing?.error];
  });
  if (errors.length === 0) return requests.took();
  if (errors.some(isStoreAway)) return requests.turnedAway("database-unavailable");
  return errors.some((error) => codeOf(error) === "consumer-paused")
    ? requests.turnedAway("paused")
    : undefined;
}

const byStatus: Readonly<Record<number, RefusalReason>> = {
  401: "not-authenticated",
  403: "not-authenticated",
  405: "method-not-allowed",
  413: "too-large",
};

/** Wraps a receiver of the user's, which may answer requests without one of ours. Those count by their status. */
export function countingRequests(receiver: HttpReceiver, requests: RouteRequests): HttpReceiver {
  const answered = (requests.answered = new WeakSet());
  async function answer(request: Request): Promise<Response> {
    const response = await receiver(request);
    const { status } = response;
    if (answered.has(response) || mayBeProbe(request)) return response;
    if (status >= 400 && status < 500) await requests.refused(byStatus[status] ?? "other");
    else if (status < 300) requests.passed();
    return response;
  }
  return Object.assign(answer, receiver);
}
