// Making an object of each row costs more than searching it, and nearly all rows lack the text. So a search first reads the rows of a
// step as one value. It then reads in full only those that it could not rule out.
import type { Owned } from "../message/hidden.ts";
import { textSearch, type SearchedBody } from "../message/text-search.ts";
import type { Body } from "./sealer.ts";

/**
 * The aggregate for a `TextSieve`, over rows `w`. It leaves out a body that is encrypted, long or binary.
 * Behind `data:"`, a payload in Base64 counts as a document, as it does by itself. `concat_ws` skips a null, and the sieve cuts off three fields.
 */
export const sievedSql = (name: string, queue: string): string => `
encode(string_agg(
  case when w.payload_key_id is null and octet_length(w.headers) + coalesce(octet_length(w.payload), 0) <= 32768
            and coalesce(position(decode('00', 'hex') in w.payload) = 0 and substr(w.payload, 1, 5) <> '%PDF-', true)
       then convert_to(concat_ws(chr(1), ${name}, ${queue}, coalesce(w.producer, ''), w.message_id, w.message_key, w.headers, 'data:"'), 'utf8') || coalesce(w.payload, '')
       else convert_to(${name}, 'utf8') end, decode('00', 'hex')), 'base64')`;

/** Takes the value of `sievedSql`, and returns the names of the rows that may have the text, or may count as not searched. */
export type TextSieve = (sieved: string | undefined) => readonly string[];

/** The rows in the value of `sievedSql`. Each begins with its name. */
export const sievedRows = (sieved: string | undefined): readonly string[] =>
  sieved === undefined ? [] : Buffer.from(sieved, "base64").toString().split("\0");

/** What the reader may see of a body. `hidden`: the payload is left out as a whole. `namesParts`: any payload of this owner is redacted. */
export type Visible = (
  body: Body,
  item: Owned,
) => SearchedBody & { readonly hidden?: boolean; readonly namesParts?: boolean };

/** The sieve keeps each row of which the reader may see only a part. */
export function textSieve(text: string, visible?: Visible): TextSieve {
  const search = textSearch(text);
  function isKept(row: string): boolean {
    const [name = "", queue = "", producer] = row.split("\x01", 3);
    if (producer === undefined || row.includes("\ufffd")) return true;
    const item = queue[0] === ">" ? { destination: queue.slice(1), producer } : { consumer: queue };
    if (visible?.({ payload: null, headers: {} }, item).namesParts === true) return true;
    return search({ payload: row.slice(name.length + queue.length + producer.length + 3) }) !== "absent";
  }
  return (sieved) =>
    sievedRows(sieved)
      .filter(isKept)
      .map((row) => row.split("\x01", 1)[0]!);
}
