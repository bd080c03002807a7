// The stored webhooks of one route and key form a line. Unlike a parked key, it holds up no other route, and a sender's repeat can leave it.
import { numberArray, textArray } from "../array.ts";
import { onlyValue, queryCommitted, type StoreCore } from "../connection.ts";
import { inSchema } from "../in-schema.ts";
import type { Statement } from "../statement.ts";

interface Place {
  readonly schema: string;
  readonly queue: string;
}

/** Asks whether stored webhooks come before some that have just arrived. */
export interface LineQuestion {
  readonly own: Place;
  /** Where a tenant's webhooks were kept while its schema was locked. */
  readonly detour?: Place | undefined;
  readonly sources: readonly string[];
  /** Whether those count that have failed, but not by themselves. */
  readonly failedToo: boolean;
  readonly tenants: readonly string[];
  readonly keys: readonly string[];
}

/** Adds the question to a `select`, so that it costs no statement. */
export function withLineColumn({ text, values = [] }: Statement, question: LineQuestion): Statement {
  const { own, detour, sources, failedToo, tenants, keys } = question;
  const $ = (n: number): string => `$${values.length + n}`;
  const given = `${$(1)}::text::text[], ${$(2)}::text::boolean, ${$(3)}::text::text[], ${$(4)}::text::text[]`;
  const ask = (name: string, { schema }: Place, n: number): string =>
    `${inSchema(name, schema)}(${$(n)}::text, ${given})`;
  // Webhooks move from the detour to their own place. Asked in that order, one of the two shows them.
  if (detour) text += `, ${ask("inbox.first_kept", detour, 6)} as line1`;
  text += `, ${ask("inbox.first_waiting", own, 5)} as line0`;
  const more = [textArray(sources), String(failedToo), textArray(tenants), textArray(keys)];
  return { text, values: [...values, ...more, own.queue, ...(detour ? [detour.queue] : [])] };
}

/** Reads the answer: for each key, the position of the first webhook that waits. 0: it waits in the detour. */
export function linesIn(rows: readonly unknown[], { keys }: LineQuestion): readonly (bigint | undefined)[] {
  const { line0, line1 } = rows[0] as Record<string, string | null | undefined>;
  const [own, other] = [line0, line1].map((text) => JSON.parse(text ?? "[]") as (string | null)[]);
  return keys.map((_, i) => (other![i] ? 0n : own![i] ? BigInt(own![i]) : undefined));
}

const callEarlierSql =
  "select inbox.call_earlier($1::text, $2::text::text[], $3::text::bigint[], $4::int) as answer";

/** What `callEarlier` has found. */
export interface Earlier {
  /** How many earlier webhooks are ready now. */
  readonly called: number;
  /** The positions in hand that must wait for an earlier webhook, which is not in hand. */
  readonly behind: readonly string[];
}

/** Makes the webhooks ready that go before those in a worker's hand: the first `most` of each key. */
export async function callEarlier(
  store: StoreCore,
  queue: string,
  {
    sources,
    positions,
    most,
  }: Pick<LineQuestion, "sources"> & { positions: readonly string[]; most: number },
): Promise<Earlier> {
  const values = [queue, textArray(sources), numberArray(positions), most];
  const answer = await onlyValue<string | undefined>(queryCommitted(store, callEarlierSql, values));
  return answer === undefined ? { called: 0, behind: [] } : (JSON.parse(answer) as Earlier);
}
