import { errorToLog } from "../../message/error-text.ts";
import { property } from "../../message/property.ts";

const codes = {
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  UNAVAILABLE: 14,
  UNAUTHENTICATED: 16,
} as const;

/** Whether a call has failed with one of these statuses of gRPC. */
export const hasStatus = (error: unknown, ...names: readonly (keyof typeof codes)[]): boolean =>
  names.some((name) => property(error, "code") === codes[name]);

/** Whether Pub/Sub refuses a call until someone changes the setup. */
export const isWrongSetup = (error: unknown): boolean =>
  hasStatus(error, "NOT_FOUND", "PERMISSION_DENIED", "FAILED_PRECONDITION", "UNAUTHENTICATED");

/** Whether the host is unknown, or refuses the connection. */
export const isUnreachable = (error: unknown): boolean =>
  hasStatus(error, "UNAVAILABLE") &&
  /ECONNREFUSED|Name resolution failed/.test(String(property(error, "details")));

/** Says why a call has failed, and what to do. `permission` is the one that the call needs. */
export function failureText(error: unknown, permission: string): string {
  if (hasStatus(error, "NOT_FOUND")) return "it does not exist. Create it, or correct its name and project";
  if (hasStatus(error, "PERMISSION_DENIED"))
    return `permission is denied. Give this account ${permission} on it, and enable the Pub/Sub API`;
  if (hasStatus(error, "UNAUTHENTICATED")) return "Pub/Sub does not accept the client's credentials";
  return errorToLog(error).replace(/\.$/, "");
}
