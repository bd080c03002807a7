import { parseJson } from "../../util/parse-json.ts";
import { unwrapSchema } from "./debezium-schema.ts";

/**
 * Decodes a header or key that its producer wrote as JSON: `"OrderPaid"` in quotes, or inside Kafka Connect's
 * `{"schema": …, "payload": …}`. A number or object in that wrapper stays as it is written. Any other text is returned unchanged.
 */
export function decodeJsonValue(text: string): string {
  const inner = text.startsWith("{") ? (unwrapSchema(text) ?? text) : text;
  return inner.startsWith('"') ? ((parseJson(inner) as string | undefined) ?? text) : inner;
}

/** Whether a header is JSON's `null`, with or without that wrapper. Debezium writes it for a column that is NULL. */
export const isJsonNull = (text: string): boolean => (unwrapSchema(text) ?? text) === "null";
