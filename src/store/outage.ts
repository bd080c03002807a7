import { causes, codeOf, InboxError } from "../errors.ts";

const ownCodes: ReadonlySet<string> = new Set([
  ...["connection-lost", "store-unavailable", "commit-unknown"],
  ...["schema-missing", "schema-outdated", "schema-newer", "rights-missing", "identity-changed"],
]);

/** The server is read-only or stopping, or has lost a connection, a resource or its disk. */
const serverCodes = /^(25006|57P0[1-5]|08...|53...|58...)$/;

/** Whether one error, without its causes, says that the database is away. */
export const isOutage = (link: unknown): boolean =>
  link instanceof InboxError ? ownCodes.has(link.code) : serverCodes.test(codeOf(link));

/** Whether the database itself is away, so that other work would fail too. The inbox and the relay both go by this. */
export const isStoreAway = (error: unknown): boolean => [...causes(error)].some(isOutage);

/** Whether the server answers, but is read-only or lacks something, such as disk space or connections. Some writes may still succeed. */
export const refusesWrites = (error: unknown): boolean =>
  causes(error).some((link) => /^(25006|53...|58...)$/.test(codeOf(link)));
