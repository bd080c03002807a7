import type { FingerprintMode } from "../message/fingerprint.ts";
import type { ReadIdTime } from "../message/id-time.ts";
import { createIdentityDigest } from "../message/identity.ts";
import type { Message } from "../message/message.ts";
import { originText } from "../message/origin.ts";
import { fingerprintOf } from "../message/same-payload.ts";
import { earliestTime, sentAt } from "../message/sent-at.ts";
import type { Claim } from "../store/ledger/claim.ts";

/**
 * Tells what the ledger knows a message by. `brokerTime`: when the broker received it, in milliseconds since
 * 1970.
 */
export type Identify = (message: Message, brokerTime?: number) => Claim;

export function createIdentify(
  consumer: string,
  mode: FingerprintMode,
  idTimeOf: ReadIdTime | undefined,
  keepOrigin: boolean,
): Identify {
  const digestOf = createIdentityDigest(consumer);
  return (message, brokerTime) => ({
    digest: digestOf(message),
    tenant: message.tenant,
    producer: message.producer,
    id: message.id,
    fingerprint: fingerprintOf(message, mode),
    origin: keepOrigin && message.origin !== undefined ? originText(message.origin) : undefined,
    sentAt: sentAt(earliestTime(message), brokerTime, idTimeOf?.(message.id)),
  });
}

/** Whether two deliveries are of one message. Another event may have only its id. */
export const isSame = (one: Claim, other: Claim): boolean =>
  one.fingerprint.digest === other.fingerprint.digest &&
  one.id === other.id &&
  one.producer === other.producer &&
  one.tenant === other.tenant;
