import { codeOf, causes } from "../../errors.ts";
import { property } from "../../message/property.ts";

const mostCharacters = 80;

/**
 * Returns the name or code of an error, such as `QueueDoesNotExist` or `ECONNREFUSED`. Never print the message or keep the
 * error as a cause: SQS answers a wrong signature with the whole signed request, including the session token.
 */
export function errorName(error: unknown): string {
  for (const link of causes(error)) {
    const code = codeOf(link);
    if (/^E[A-Z_]+$/.test(code)) return code;
  }
  const name = error instanceof Error ? error.name : "";
  const text = name === "" || name === "Error" ? codeOf(error) || "Error" : name;
  return text.replace(/[^\w.-]/g, "?").slice(0, mostCharacters);
}

/** Whether the SDK has made more than one request for this error or response. Either says nothing about the earlier ones. */
export const wasRepeated = (outcome: unknown): boolean =>
  Number(property(property(outcome, "$metadata"), "attempts")) > 1;

/** Whether the queue does not exist. */
export const isMissingQueue = (name: string): boolean =>
  /^(QueueDoesNotExist|AWS\.SimpleQueueService\.NonExistentQueue|NonExistentQueue)$/.test(name);

/** Whether the credentials are valid, but lack a right. */
export const isDenied = (name: string): boolean => /AccessDenied|NotAuthorized|Forbidden/i.test(name);

/** Whether the credentials are missing, wrong or expired. */
const isUnauthenticated = (name: string): boolean =>
  /Credentials|InvalidClientTokenId|UnrecognizedClient|ExpiredToken|SignatureDoesNotMatch|InvalidSecurity|InvalidAccessKeyId|InvalidSignature/i.test(
    name,
  );

/** Whether the answer was lost, so that SQS may have done what was asked. */
export const isNetwork = (name: string): boolean => /^E[A-Z_]+$|Timeout|AbortError/.test(name);

/** Whether the request did not leave this machine, or SQS turned it away. After an internal error, SQS may have done what was asked. */
export const isTurnedAway = (name: string): boolean =>
  /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|EHOSTUNREACH)$|Throttl|OverLimit|^KMS/i.test(name) ||
  isMissingQueue(name) ||
  isDenied(name) ||
  isUnauthenticated(name);

/** Returns the name of an error with advice. */
export function errorAdvice(name: string): string {
  if (isMissingQueue(name)) return `${name}: create the queue, or correct queueUrl and the client's region`;
  if (isUnauthenticated(name)) return `${name}: the client's credentials are missing, wrong or expired`;
  if (isDenied(name))
    return `${name}: allow sqs:ReceiveMessage, sqs:DeleteMessage, sqs:ChangeMessageVisibility and sqs:GetQueueAttributes`;
  return name;
}
