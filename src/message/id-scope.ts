// Some ids of a vendor are unique only within a scope, such as an app. Release 0.6.0 has stored them without it, and ledgers still
// hold them. So the first event with such an id keeps it, and only an event of another scope gets a second id. See `takeSecondId`.
import { hash } from "node:crypto";
import { addNotes, notesOf } from "./create-message.ts";
import type { FingerprintMode } from "./fingerprint.ts";
import { withFormerIdentity } from "./former-identity.ts";
import { isRejected, type Message, type Received } from "./message.ts";

/**
 * What tells an event from others that have its id. The second id is the first one, a colon, and this name.
 *
 * Two payloads with one id and one scope are still a conflict. So is any other event with a known id if the consumer has
 * `fingerprint: { by: "bytes" }`, or if it is passed to `acceptInTransaction` or `processInTransaction`, because it gets
 * no new second id there.
 */
export type IdScope = string;

/** The header in which the history keeps the second id of an ignored message. The message may need it when it is applied. */
export const secondIdHeader = "inbox-second-id";

/** Notes the scope of a message's id. */
export function withScope(received: Received, name: IdScope): void {
  if (isRejected(received)) return;
  const secondId = `${received.id}:${name}`;
  // The ledger keeps a fingerprint's mode. A pointer that no payload has stores the scope there, and changes no comparison in any release.
  addNotes(received, { secondId, scopeMode: `j-/(scope)${hash("sha256", name).slice(0, 12)}` });
  // A copy must find its second id even if the first one is free again.
  withFormerIdentity(received, { id: secondId });
}

/** Returns the id that a message gets if an event of another scope has its own. `undefined` if it has none, or has taken it. */
export function secondIdOf(message: Message): string | undefined {
  const secondId = notesOf(message)?.secondId;
  return secondId === message.id ? undefined : secondId;
}

/** Returns the scope that a fingerprint has stored. Those of release 0.6.0, and those by bytes, have none. */
export const scopeIn = (mode: FingerprintMode): string | undefined => /\/\(scope\)\w+/.exec(mode)?.[0];

/** Whether two fingerprints under one id prove that they belong to different events. */
export const areOtherScopes = (one: FingerprintMode, other: FingerprintMode): boolean =>
  (scopeIn(one) ?? scopeIn(other)) !== (scopeIn(other) ?? scopeIn(one));
