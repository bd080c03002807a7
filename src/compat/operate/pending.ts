import type { FingerprintMode } from "../../message/fingerprint.ts";
import { identityDigest } from "../../message/identity.ts";
import type { Identity } from "../../message/message.ts";
import { createAdmin } from "../../operate/admin.ts";
import type { AdminOptions } from "../../operate/admin-types.ts";
import { createRedaction } from "../../operate/redact.ts";
import { showPayload, type ShownPayload } from "../../operate/shown-body.ts";
import { query } from "../../store/connection.ts";
import type {
  WaitingFilter,
  WaitingListOptions,
  WaitingRow,
  WaitingState,
} from "../../store/queue/list-waiting.ts";
import { within } from "../../store/safe-text.ts";
import { storedBody, type Body, type BodyRow } from "../../store/sealer.ts";

/** @deprecated Use `WaitingState`. */
export type PendingState = WaitingState;
/** @deprecated Use `WaitingFilter`. */
export type PendingFilter = Omit<WaitingFilter, "destination">;
/** @deprecated Use `WaitingListOptions`. */
export type PendingListOptions = Omit<WaitingListOptions, "destination">;
/** @deprecated Use `AdminOptions`. */
export type PendingOptions = Omit<AdminOptions, "payloadSchema" | "handler">;

/** @deprecated Use `WaitingRow`. */
export interface PendingRow extends WaitingRow {
  readonly consumer: string;
  readonly receivedAt: Date;
}

/** @deprecated Use `WaitingRow`. */
export interface PendingEntry extends PendingRow, Body {
  readonly time: Date | undefined;
  readonly fingerprint: string;
  readonly fingerprintMode: FingerprintMode;
  readonly keyId: string | undefined;
}

/** @deprecated Use `WaitingRow`. */
export interface ShownPending extends Omit<PendingEntry, "payload"> {
  readonly payload: ShownPayload;
}

/** @deprecated Use `WaitingFilter`. */
export interface ConsumersMessage extends Identity {
  readonly consumer: string;
}

/** @deprecated Use `Admin`. */
export interface Pending {
  list(options?: PendingListOptions): Promise<readonly PendingRow[]>;
  count(filter?: PendingFilter): Promise<number>;
  show(message: ConsumersMessage): Promise<ShownPending | undefined>;
  retryNow(message: ConsumersMessage): Promise<boolean>;
  retryAllNow(filter: PendingFilter): Promise<number>;
}

/** By primary key. */
const bodySql = `
select w.message_time as time, encode(w.fingerprint, 'hex') as fingerprint, w.fingerprint_mode as "fingerprintMode", w.headers,
       encode(w.payload, 'hex') as "payloadHex", w.payload_key_id as "keyId"
  from inbox.waiting w where w.position = $1::text::bigint`;

type StoredRow = BodyRow &
  Pick<PendingEntry, "fingerprint" | "fingerprintMode"> & { readonly time: string | undefined };

/** Adds the old fields to a row. */
export const pendingRow = (row: WaitingRow): PendingRow => ({
  ...row,
  consumer: row.consumer!,
  receivedAt: row.storedAt,
});

const filterOf = ({ consumer, tenant = "", producer, id }: ConsumersMessage): WaitingFilter => ({
  consumer,
  tenant,
  producer,
  messageId: id,
});
const sum = (counts: readonly number[]): number => counts.reduce((a, b) => a + b, 0);

/** @deprecated Use `createAdmin`, which also sees effects. */
export function createPending({ store, ...hidden }: PendingOptions): Pending {
  const admin = createAdmin({ store });
  const redaction = createRedaction(hidden);

  async function eachConsumer<Result>(
    filter: PendingListOptions,
    ask: (one: PendingListOptions) => Promise<Result>,
  ): Promise<Result[]> {
    const results: Result[] = [];
    for (const { consumer } of filter.consumer === undefined ? await admin.status() : [filter])
      if (consumer !== undefined) results.push(await ask({ ...filter, consumer }));
    return results;
  }

  return {
    async list(options = {}) {
      const rows = (await eachConsumer(options, admin.listWaiting)).flat();
      rows.sort((a, b) => Number(BigInt(a.position) - BigInt(b.position)));
      return rows.slice(0, within(options.limit ?? 100, 1_000)).map(pendingRow);
    },
    count: async (filter = {}) => sum(await eachConsumer(filter, admin.countWaiting)),
    async show(message) {
      const [row] = await admin.listWaiting(filterOf(message));
      const [stored] = await query<StoredRow>(store, bodySql, [row?.position]);
      if (row === undefined || stored === undefined) return undefined;
      const { consumer } = message;
      const digest = identityDigest(consumer, { ...row, id: row.messageId });
      const { headers, payload } = await store.sealer.open({ consumer, digest }, storedBody(stored));
      const { fingerprint, fingerprintMode, keyId } = stored;
      const time = stored.time === undefined ? undefined : new Date(stored.time);
      const body = { headers: redaction.headers(headers), payload: showPayload(redaction, payload) };
      return { ...pendingRow(row), ...body, time, fingerprint, fingerprintMode, keyId };
    },
    retryNow: async (message) => (await admin.retryNow(filterOf(message))) > 0,
    retryAllNow: async (filter) => sum(await eachConsumer(filter, admin.retryNow)),
  };
}
