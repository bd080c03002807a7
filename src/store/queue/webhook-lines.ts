// The stored webhooks of one route and key form a line. Unlike a parked key, it holds up no other route, and a sender's repeat can leave it.
import { numberArray, textArray } from "../array.ts";
import { onlyValue, queryCommitted, type StoreCore } from "../connection.ts";
import { inSchema } from "../in-schema.ts";
import type { Statement } from "../statement.ts";
import type { StoredWebhook, WebhookState } from "./webhook-state.ts";
import { byText } from "../../util/by-text.ts";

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
  readonly tenants: readonly string[];
  readonly keys: readonly string[];
}

/** The texts that were made from a statement, by `variant`. The driver would have to hash a new string for each webhook. */
const textsFrom = byText(() => new Map<string, string>());

/** Adds the question to a `select`, so that it costs no statement. */
export function withLineColumn({ text, values = [] }: Statement, question: LineQuestion): Statement {
  const { own, detour, sources, tenants, keys } = question;
  const texts = textsFrom(text);
  const variant = `${own.schema} ${detour?.schema ?? ""}`;
  if (!texts.has(variant)) texts.set(variant, text + lineColumns(question, values.length));
  const more = [textArray(sources), textArray(tenants), textArray(keys)];
  return {
    text: texts.get(variant)!,
    values: [...values, ...more, own.queue, ...(detour ? [detour.queue] : [])],
  };
}

/** `used`: how many parameters the statement has already. */
function lineColumns({ own, detour }: LineQuestion, used: number): string {
  const $ = (n: number): string => `$${used + n}`;
  const given = `${$(1)}::text::text[], ${$(2)}::text::text[], ${$(3)}::text::text[]`;
  const ask = (name: string, { schema }: Place, n: number): string =>
    `${inSchema(name, schema)}(${$(n)}::text, ${given})`;
  // Webhooks move from the detour to their own place. Asked in that order, one of the two shows them.
  const first = detour ? `, ${ask("inbox.webhooks_in_detour", detour, 5)} as line1` : "";
  return `${first}, ${ask("inbox.webhooks_ahead", own, 4)} as line0`;
}

/** The stored webhooks of each key that was asked about, oldest first. */
export type Lines = readonly (readonly StoredWebhook[])[];

type WebhookRow = readonly [
  key: number,
  position: string,
  type: string | null,
  state: WebhookState,
  isCopy: boolean,
  dueInMs: number,
  failures: number,
  failingMs: number | null,
];

function parseLines(text: string | null | undefined, count: number): Lines {
  const lines = Array.from({ length: count }, (): StoredWebhook[] => []);
  for (const row of JSON.parse(text ?? "[]") as WebhookRow[]) {
    const [key, position, type, state, isCopy, dueInMs, failures, failingMs] = row;
    const failed = { failures, failingMs: failingMs ?? 0 };
    lines[key - 1]!.push({ position: BigInt(position), type: type ?? "", state, isCopy, dueInMs, ...failed });
  }
  return lines;
}

/** Reads the answer. A webhook in the detour has the position 0. `undefined`: nothing is stored for these keys. */
export function linesIn(rows: readonly unknown[], { keys }: LineQuestion): Lines | undefined {
  const { line0, line1 } = rows[0] as Record<string, string | null | undefined>;
  if (!line0 && !line1) return undefined;
  const own = parseLines(line0, keys.length);
  return parseLines(line1, keys.length).map((detour, i) => [
    ...detour.map((one) => ({ ...one, position: 0n })),
    ...own[i]!,
  ]);
}

const linesSql = `
select inbox.webhook_lines($1::text, $2::text::text[], $3::text::text[], $4::text::text[], $5::text::bigint[], $6::text::bigint[]) as lines`;

/** The webhooks of one key that a worker has taken, oldest first. */
type Hand = readonly {
  readonly tenant: string;
  readonly key: string | undefined;
  readonly position: string;
}[];

/** Reads the line of each hand. */
export async function readLines(
  store: StoreCore,
  queue: string,
  { sources, hands }: Pick<LineQuestion, "sources"> & { readonly hands: readonly Hand[] },
): Promise<Lines> {
  const lasts = hands.map((hand) => hand.at(-1)!);
  const values = [
    queue,
    textArray(sources),
    textArray(lasts.map(({ tenant }) => tenant)),
    textArray(lasts.map(({ key }) => key!)),
    numberArray(lasts.map(({ position }) => position)),
    numberArray(hands.flat().map(({ position }) => position)),
  ];
  return parseLines(
    await onlyValue<string | undefined>(queryCommitted(store, linesSql, values)),
    hands.length,
  );
}
