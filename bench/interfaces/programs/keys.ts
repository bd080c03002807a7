// The --config of `inbox rekey`.
import type { PayloadKeys } from "transactional-inbox";

const key = { id: "only-for-the-benchmark", key: new Uint8Array(32).fill(1) };

export const payloadKeys: PayloadKeys = { current: () => key, byId: () => key };
