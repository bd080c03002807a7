import { nullableTextArray, textArray } from "../array.ts";
import { inSchema } from "../in-schema.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { storedHeaders } from "../sealer.ts";
import type { Statement } from "../statement.ts";
import type { AskedEffect } from "./effect.ts";

/** One row. */
const bundleSql = `
select inbox.send_bundle($1::text, $2::text, $3::text, $4::text, $5::text, $6::text, $7::text, $8::text, $9::text,
                         $10::int)::text`;

/** Stores effects for one destination as one row. What the database can compute is left to whoever unpacks it. */
export const bundleStatement = (
  schema: string,
  effects: readonly AskedEffect[],
): Statement & { readonly values: readonly unknown[] } => ({
  text: inSchema(bundleSql, schema),
  values: [
    destinationQueue(effects[0]!.destination),
    textArray(effects.map(({ tenant }) => tenant)),
    textArray(effects.map(({ producer }) => producer)),
    textArray(effects.map(({ id }) => id)),
    nullableTextArray(effects.map(({ key }) => key)),
    nullableTextArray(effects.map(({ type }) => type)),
    nullableTextArray(effects.map(({ time }) => time?.toISOString())),
    textArray(effects.map(storedHeaders)),
    base64Array(effects.map(({ payload }) => payload)),
    effects.length,
  ],
});

/** A `text[]` of bodies in base64, a third shorter than in hex digits. */
const base64Array = (bodies: readonly (Uint8Array | string | null)[]): string =>
  `{${bodies.map((body) => (body === null ? "NULL" : `"${base64Of(body)}"`)).join(",")}}`;

const base64Of = (body: Uint8Array | string): string =>
  (typeof body === "string"
    ? Buffer.from(body)
    : Buffer.from(body.buffer, body.byteOffset, body.byteLength)
  ).toString("base64");
