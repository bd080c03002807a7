import { causes, codeOf, InboxError, isPermanent, readable } from "../../errors.ts";
import { errorToStore } from "../../message/error-text.ts";
import { isOutage } from "../../store/outage.ts";

export { isStoreAway } from "../../store/outage.ts";

/**
 * Whether trying again can help. `permanent`: never. `conflict`: at once, because another transaction was in
 * the way. `environment`: later, and no attempt is used up. `failure`: later, and it uses up an attempt.
 */
export type ErrorClass = "permanent" | "conflict" | "environment" | "failure";

/** Your own rule. Return `undefined` to leave an error to the built-in rules. */
export type ErrorClassifier = (error: unknown) => ErrorClass | undefined;

/** PostgreSQL's error codes, or the first two letters of them (appendix A of its manual). */
const conflicts = new Set([
  ...["40001", "40P01", "55P03"],
  // A prepared statement was deallocated. The driver prepares it again.
  "26000",
]);
const environments = new Set([
  // The server is read-only: after a failover, the primary is another one.
  "25006",
  ...["25P03", "25P04", "57P01", "57P02", "57P03", "57P04", "57P05", "3F000"],
]);
const environmentClasses = new Set(["08", "53", "58"]);
const networkCodes = new Set([
  ...["ECONNREFUSED", "ECONNRESET", "ECONNABORTED", "EPIPE", "ETIMEDOUT", "ENOTFOUND", "EAI_AGAIN"],
  ...["EHOSTUNREACH", "ENETUNREACH", "ENETDOWN"],
  // fetch
  ...["UND_ERR_CONNECT_TIMEOUT", "UND_ERR_HEADERS_TIMEOUT", "UND_ERR_BODY_TIMEOUT", "UND_ERR_SOCKET"],
  // postgres.js
  ...["CONNECTION_CLOSED", "CONNECTION_ENDED", "CONNECTION_DESTROYED", "CONNECT_TIMEOUT"],
]);

/** The inbox's own codes for failures that no message causes, while the database is there. */
const ownEnvironments = new Set(["interrupted", "lease-lost", "payload-key-missing"]);

/** Looks through the error's causes, because an ORM wraps the driver's error. The outermost known one decides. */
export function classifyError(error: unknown, classifier?: ErrorClassifier): ErrorClass {
  const own = classifier && ask(classifier, error);
  if (own !== undefined) return own;
  for (const link of causes(error)) {
    if (isPermanent(link)) return "permanent";
    const code = codeOf(link);
    if (link instanceof InboxError) {
      if (code === "busy") return "conflict";
      if (isOutage(link) || ownEnvironments.has(code)) return "environment";
      if (!link.retryable) return "permanent";
      continue;
    }
    if (conflicts.has(code) || isStalePlan(link, code)) return "conflict";
    if (environments.has(code) || networkCodes.has(code)) return "environment";
    if (code.length === 5 && environmentClasses.has(code.slice(0, 2))) return "environment";
  }
  return "failure";
}

/** A rule that throws, for example on an error of an unexpected shape, leaves the error to the built-in rules. */
function ask(classifier: ErrorClassifier, error: unknown): ErrorClass | undefined {
  try {
    return classifier(error);
  } catch {
    return undefined;
  }
}

/**
 * A table has changed under a prepared statement, and the driver prepares it again. The message is in the
 * server's language, so it is not compared.
 */
const isStalePlan = (link: unknown, code: string): boolean =>
  code === "0A000" && (link as { routine?: unknown }).routine === "RevalidateCachedQuery";

/** Makes an `Error` of a thrown value. Returns it unchanged if it is one. */
export function asError(value: unknown): Error {
  const thrown = readable(value);
  return thrown instanceof Error ? thrown : new Error(errorToStore(thrown), { cause: thrown });
}
