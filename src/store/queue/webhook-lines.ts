// The stored webhooks of one route and key form a line. Unlike a parked key, it holds up no other route, and a sender's repeat can leave it.
import { numberArray, textArray } from "../array.ts";
import { onlyValue, queryCommitted, type StoreCore } from "../connection.ts";
import { inSchema } from "../in-schema.ts";
import type { Statement } from "../statement.ts";

/** Asks whether stored webhooks come before some that have just arrived. */
export interface LineQuestion {
  /** The schemas and queues in which they may wait. */
  readonly places: readonly { readonly schema: string; readonly queue: string }[];
  readonly sources: readonly string[];
  /** Whether those count that have failed, but not by themselves. */
  readonly failedToo: boolean;
  readonly tenants: readonly string[];
  readonly keys: readonly string[];
}

/** Adds the question to a `select`, so that it costs no statement. */
export function withLineColumn({ text, values = [] }: Statement, question: LineQuestion): Statement {
  const { places, sources, failedToo, tenants, keys } = question;
  const $ = (n: number): string => `$${values.length + n}`;
  const given = `${$(1)}::text::text[], ${$(2)}::text::boolean, ${$(3)}::text::text[], ${$(4)}::text::text[]`;
  const columns = places.map(
    ({ schema }, i) =>
      `, ${inSchema(i === 0 ? "inbox.first_waiting" : "inbox.first_kept", schema)}(${$(5 + i)}::text, ${given}) as line${i}`,
  );
  // Webhooks move from the second place to the first. Asked in that order, one of the two shows them.
  columns.reverse();
  const more = [textArray(sources), String(failedToo), textArray(tenants), textArray(keys)];
  return { text: text + columns.join(""), values: [...values, ...more, ...places.map(({ queue }) => queue)] };
}

/** Reads the answer: for each key, the position of the first webhook that waits. 0: it waits in the second place. */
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
