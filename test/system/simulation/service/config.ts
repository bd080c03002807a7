// The keys of a history with encryption. The commands load this file as INBOX_CONFIG.
import type { PayloadKey, PayloadKeys } from "transactional-inbox";

const keyOf = (id: string): PayloadKey => ({ id, key: Buffer.alloc(32, `${id} simulation`) });

/** The current key changes every second. */
export const payloadKeys: PayloadKeys = {
  current: () => keyOf(String(Math.floor(Date.now() / 1_000))),
  byId: keyOf,
};
