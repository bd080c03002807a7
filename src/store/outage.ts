import { causes, codeOf, hasCode, InboxError } from "../errors.ts";

const ownCodes: ReadonlySet<string> = new Set([
  ...["connection-lost", "store-unavailable", "commit-unknown"],
  ...["schema-missing", "schema-outdated", "schema-newer", "rights-missing"],
]);

/** The server is read-only or stopping, or has lost a connection, a resource or its disk. */
const serverCodes = /^(25006|57P0[1-5]|08...|53...|58...)$/;

/** Whether one error, without its causes, says that the database is away. */
export const isOutage = (link: unknown): boolean =>
  link instanceof InboxError ? ownCodes.has(link.code) : serverCodes.test(codeOf(link));

/** Whether the database itself is away, so that other work would fail too. The inbox and the relay both go by this. */
export const isStoreAway = (error: unknown): boolean => [...causes(error)].some(isOutage);

/** Whether an open connection was lost, either in use or while it was idle in the pool. */
export const isConnectionLost = (error: unknown): boolean =>
  hasCode(error, "connection-lost") || hasCode(error, "commit-unknown");

/** Whether the pool gave no usable connection, so that no statement was sent. */
export const isConnectFailure = (error: unknown): boolean => codeOf(error) === "store-unavailable";
