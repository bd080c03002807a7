import { hasCode } from "../../errors.ts";
import type { Fingerprint, FingerprintMode } from "../../message/fingerprint.ts";
import { query, type StoreCore } from "../connection.ts";
import { detourIn } from "../many-schemas/detour-name.ts";
import type { RouteNames } from "../queue/route-names.ts";
import { storedBody, type Body } from "../sealer.ts";
import type { HistoryOutcome } from "./keep.ts";

/** A message in the history of a route, or an effect in that of a destination. Times are the database's. */
export interface HistoryRow<Outcome = HistoryOutcome> {
  /** Its place in the history. Give it as `after` to continue a list behind this row. */
  readonly cursor: string;
  /** When the route applied or ignored it, or when the effect ended. */
  readonly handledAt: Date;
  /** `ignored`: no handler took it. */
  readonly outcome: Outcome;
  /** Whose message it is. */
  readonly consumer: string;
  /** The route that applied or ignored it. Empty for an effect. */
  readonly route: string;
  /** The name under which that route stores its messages. */
  readonly source: string;
  /** The tenant, or `""` for none. */
  readonly tenant: string;
  /** Who produced it. */
  readonly producer: string;
  /** The id that its producer gave it. */
  readonly messageId: string;
  /** The key that orders it among others, if it has one. */
  readonly key: string | undefined;
  /** Its type, if it has one. */
  readonly type: string | undefined;
  /** The time that its producer gave it, in ISO 8601, if it has one. */
  readonly time: string | undefined;
  /** The version of the route's handler at that time. */
  readonly handlerVersion: string;
  /** The hash of its identity, by which the tables know it. */
  readonly digest: string;
  /** The hash of its payload, in hex. It tells two payloads with one id apart. */
  readonly fingerprint: string;
  /** The size of its stored payload. `undefined`: it has none. */
  readonly payloadBytes: number | undefined;
  /** Whether it was erased. It then has no payload, key, type or time. */
  readonly erased: boolean;
  /** For an effect: its destination. */
  readonly destination?: string;
  /** For an effect: who has cancelled or discarded it, if that is known. If code has cancelled it, this is its producer. */
  readonly endedBy?: string | undefined;
  /** For an effect: whether an attempt has arrived, or got no clear answer. */
  readonly mayHaveArrived?: boolean | undefined;
}

/** The body of a row as it is stored, as far as the statement has read it. */
interface StoredPart {
  readonly headers: string | undefined;
  readonly keyId: string | undefined;
  readonly payloadHex: string | undefined;
}

/** What `historyColumns` reads. */
export type ReadRow<Outcome = HistoryOutcome> = Omit<HistoryRow<Outcome>, "route"> &
  StoredPart & { readonly mode: FingerprintMode };

/**
 * Why a body cannot be read. `key-missing`: this process lacks the payload key. `damaged`: it does not decrypt. `gone`: it was erased
 * or deleted.
 */
export type Unreadable = "key-missing" | "damaged" | "gone";

/** Says why a body did not decrypt. Throws any other error. */
export function unreadableBy(error: unknown): Unreadable {
  if (hasCode(error, "payload-key-missing")) return "key-missing";
  if (hasCode(error, "payload-damaged")) return "damaged";
  throw error;
}

/** A row, and the way to its body. */
export interface HistoryEntry<Outcome = HistoryOutcome> {
  readonly row: HistoryRow<Outcome>;
  readonly fingerprint: Fingerprint;
  /** Reads and decrypts the body. Nothing in it is redacted. */
  open(): Promise<Body | Unreadable>;
}

/** A time as text with its microseconds. Such texts sort as their times do. */
export const exactTime = (column: string): string =>
  `to_char(${column} at time zone 'utc', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"')`;

/** The columns of a row `h`. With `bodies`, a short payload comes along. A long one is read by itself, so that memory stays bounded. */
export const historyColumns = (bodies: string): string => `
       ${exactTime("h.handled_at")} || '_' || replace(h.digest::text, '-', '') as cursor, h.handled_at as "handledAt", h.outcome,
       h.consumer, h.source, h.tenant, h.producer, h.message_id as "messageId", h.message_key as key, h.message_type as type,
       h.message_time as time, h.handler_version as "handlerVersion", replace(h.digest::text, '-', '') as digest,
       encode(h.fingerprint, 'hex') as fingerprint, octet_length(h.payload) as "payloadBytes", h.headers is null as erased,
       h.ended_by as "endedBy", h.may_have_arrived as "mayHaveArrived",
       h.fingerprint_mode as mode, h.payload_key_id as "keyId", case when ${bodies} then h.headers end as headers,
       case when ${bodies} and octet_length(h.payload) <= 32768 then encode(h.payload, 'hex') end as "payloadHex"`;

/** By primary key. */
const bodySql = `
select h.headers, h.payload_key_id as "keyId", encode(h.payload, 'hex') as "payloadHex"
  from inbox.inbox_history h
 where h.digest = $1::text::uuid and h.source = $2::text and h.fingerprint = decode($3::text, 'hex')`;

/** The route of a source. Only routes have a history, so one that no process has reported has the name of its source. */
export const routeOf = (
  names: RouteNames,
  { consumer, source }: Pick<ReadRow, "consumer" | "source">,
): string =>
  names.of({ consumer, source }) ?? names.of({ consumer: detourIn(consumer)?.consumer, source }) ?? source;

/** Makes an entry of what `historyColumns` has read. */
export function historyEntry<Outcome>(
  store: StoreCore,
  names: RouteNames,
  read: ReadRow<Outcome>,
): HistoryEntry<Outcome> {
  const { headers, keyId, payloadHex, mode, endedBy, mayHaveArrived, ...row } = read;
  const cameAlong = headers !== undefined && (payloadHex !== undefined || row.payloadBytes === undefined);
  return {
    row: row.consumer.startsWith(">")
      ? {
          ...row,
          consumer: row.source,
          route: "",
          destination: row.consumer.slice(1),
          endedBy,
          mayHaveArrived,
        }
      : { ...row, route: routeOf(names, row) },
    fingerprint: { mode, digest: row.fingerprint },
    async open() {
      const [stored] = cameAlong
        ? [{ headers, keyId, payloadHex }]
        : await query<StoredPart>(store, bodySql, [row.digest, row.source, row.fingerprint]);
      if (stored?.headers === undefined) return "gone";
      try {
        return await store.sealer.open(
          { ...row, identity: { ...row, id: row.messageId } },
          storedBody({ ...stored, headers: stored.headers }),
        );
      } catch (error) {
        return unreadableBy(error);
      }
    },
  };
}
