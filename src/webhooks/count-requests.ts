import type { RouteRequests } from "../inbox/report/route-requests.ts";
import { schemes } from "../message/senders/older-names.ts";
import { senderIn } from "../message/senders/sender.ts";
import type { RefusalReason } from "../message/refusal-reason.ts";
import { Refusal } from "./answer/problem.ts";
import type { HttpReceiverOptions } from "./http-options.ts";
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

/** Tells the operator why a request did not pass. The response tells a stranger less about its signature. */
export function refusalReason<Data>(
  error: unknown,
  headers: Headers,
  options: HttpReceiverOptions<Data>,
): RefusalReason {
  if (!(error instanceof Refusal)) return "receiver-error";
  if (error instanceof StaleRefusal) return "timestamp-stale";
  const reason = reasons[error.problem.code] ?? "unreadable";
  return reason === "signature-invalid" && lacksSignature(headers, options) ? "signature-missing" : reason;
}

/** False for a function of the user's, because we do not know which headers it reads. */
function lacksSignature<Data>(headers: Headers, options: HttpReceiverOptions<Data>): boolean {
  const { verify } = options;
  if (typeof verify === "function") return false;
  const sender = verify ? schemes[verify.scheme] : senderIn(options)?.sender;
  const names = sender?.signatureHeaders ?? [];
  return names.length > 0 && !names.some((name) => headers.has(name));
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
    if (answered.has(response)) return response;
    if (status >= 400 && status < 500) await requests.refused(byStatus[status] ?? "other");
    else if (status < 300 && request.method !== "GET" && request.method !== "HEAD") requests.passed();
    return response;
  }
  return Object.assign(answer, receiver);
}
