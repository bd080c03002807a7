import { percentDecoded } from "../../util/percent-decoded.ts";
import { hexOf } from "../digest-sql.ts";
import { textMark, type BodyOwner, type Resealer } from "../sealer.ts";

/** A text, as a JSON array has it. */
export type Cell = string | null;

/** A body or a text in a row `e`. Its strings are SQL. */
export interface EncryptedValue {
  /** Its key, or null. Pass the result to `keyId`. */
  readonly key: string;
  readonly keyId: (key: string) => string;
  /** Has its nonce, so it changes whenever the value does. */
  readonly stamp: string;
  readonly bytes: string;
  /** Whether it is a payload that was stored without a key. */
  readonly isPlain: string;
  /** What `reseal` needs. */
  readonly reads: readonly string[];
  /** For each text that `reseal` returns: its column, and the column's new value. A null must give null. */
  readonly writes: readonly (readonly [column: string, value: (text: string) => string])[];
  reseal(resealer: Resealer, stored: Stored): Promise<readonly (string | undefined)[]>;
}

interface Stored {
  readonly owner: Omit<BodyOwner, "digest">;
  readonly keyId: string;
  readonly cells: readonly Cell[];
}

/** A table with encrypted values. Its strings are SQL about a row `e`. */
export interface EncryptedTable {
  readonly name: string;
  readonly queue: string;
  /** Whether it has effects, with their tenant, producer and id. */
  readonly hasEffects: boolean;
  readonly values: readonly EncryptedValue[];
}

const asItIs = (text: string): string => text;

const body = ({
  headers = "headers",
  payload = "payload",
  key = "payload_key_id",
  digest = "digest",
}): EncryptedValue => ({
  key: `e.${key}`,
  keyId: asItIs,
  stamp: `coalesce(substr(e.${headers}, 1, 48), encode(substr(e.${payload}, 1, 24), 'hex'), '')`,
  bytes: `coalesce(octet_length(e.${headers}), 0) + coalesce(octet_length(e.${payload}), 0)`,
  isPlain: `e.${key} is null and e.${payload} is not null`,
  reads: [hexOf(`e.${digest}`), `e.${headers}`, `encode(e.${payload}, 'hex')`],
  writes: [
    [key, asItIs],
    [headers, asItIs],
    [payload, (hex) => `decode(${hex}, 'hex')`],
  ],
  async reseal(resealer, { owner, keyId, cells }) {
    const [digest, headers, hex] = cells.map((cell) => cell ?? undefined);
    const payload = hex === undefined ? undefined : Buffer.from(hex, "hex");
    const sealed = await resealer.body({ ...owner, digest }, keyId, { headers, payload });
    return [resealer.keyId, sealed.headers, sealed.payload?.toString("hex")];
  },
});

const text = (column: string, read = `e.${column}`, write = asItIs): EncryptedValue => ({
  key: `case when starts_with(${read}, '${textMark}') then split_part(${read}, ':', 2) end`,
  keyId: (key) => percentDecoded(key) ?? key,
  stamp: `coalesce(left(split_part(${read}, ':', 3), 32), '')`,
  bytes: `coalesce(octet_length(${read}), 0)`,
  isPlain: "false",
  reads: [read],
  writes: [[column, write]],
  reseal: async (resealer, { keyId, cells }) => [await resealer.text(keyId, cells[0]!)],
});

const keptBody = (prefix: string, digest: string): EncryptedValue =>
  body({ headers: `${prefix}_headers`, payload: `${prefix}_payload`, key: `${prefix}_key_id`, digest });

/** All that `payloadKeys` encrypts, in the order in which values move. test/store/columns fails if a column is missing. */
export const encryptedTables = (): readonly EncryptedTable[] => [
  { name: "waiting", queue: "e.queue", hasEffects: true, values: [body({}), text("last_error")] },
  { name: "attempt", queue: "e.queue", hasEffects: true, values: [text("error"), text("result")] },
  {
    name: "quarantine",
    queue: "e.queue",
    hasEffects: true,
    values: [
      text("error"),
      text("error_shape"),
      keptBody("original", "digest"),
      keptBody("repaired", "repaired_digest"),
    ],
  },
  { name: "inbox_history", queue: "e.consumer", hasEffects: true, values: [body({})] },
  { name: "response", queue: "e.consumer", hasEffects: false, values: [body({ payload: "body" })] },
  {
    name: "replay",
    queue: "coalesce(e.of_consumer, e.consumer)",
    hasEffects: false,
    values: [text("error")],
  },
  {
    name: "worker",
    queue: "e.queue",
    hasEffects: false,
    // The row is written only if this value is, so the error is never null.
    values: [
      text(
        "report",
        "e.report ->> 'lastError'",
        (error) => `e.report || jsonb_object(array['lastError', ${error}])`,
      ),
    ],
  },
];

/** Whose a row is. */
export interface RowOwner {
  readonly queue: string;
  /** Of an effect. */
  readonly producer: string | undefined;
}

/** The columns of `RowOwner`, and `keys`: an array with the key of each value. */
export const ownerAndKeys = ({ queue, hasEffects, values }: EncryptedTable): string => `
${queue} as queue, ${hasEffects ? `case when starts_with(${queue}, '>') then e.producer end` : "null::text"} as producer,
array[${values.map(({ key }) => key).join(", ")}] as keys`;

/** The ids in such an array, each once. */
export const keyIdsIn = ({ values }: EncryptedTable, keys: readonly Cell[]): readonly string[] => [
  ...new Set(keys.flatMap((key, i) => (key === null ? [] : values[i]!.keyId(key)))),
];
