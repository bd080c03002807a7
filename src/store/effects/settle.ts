import { nullableNumberArray, nullableTextArray, numberArray } from "../array.ts";
import { queryCommitted, transaction, type Connection, type StoreCore } from "../connection.ts";
import { exceptionList, stated } from "../stated-answer.ts";
import { errorShape } from "../error-shape.ts";
import type { Sealer } from "../sealer.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import type { Lease } from "../queue/stored-message.ts";
import { errorLimit, safeText } from "../safe-text.ts";

/**
 * What came of an attempt. `sent`: the destination confirmed it. `failed`: it was certainly not accepted. `ambiguous`: unknown.
 * `rejected`: it will never be accepted. `expired`: it was not sent, because it was too late.
 */
export type AttemptOutcome = "sent" | "failed" | "ambiguous" | "rejected" | "expired";

/** What happens to an effect that a relay has in hand. */
export interface Verdict {
  readonly lease: Lease;
  readonly position: string;
  /** `settle`: it is done. `schedule`: it is sent again after `delayMs`. `quarantine`: it waits for a decision. */
  readonly action: "settle" | "schedule" | "quarantine";
  readonly delayMs?: number | undefined;
  /** For `quarantine`: whether later effects with its key wait, too. */
  readonly holdsKey?: boolean | undefined;
  /** Missing if there was no attempt. */
  readonly outcome?: AttemptOutcome | undefined;
  /** Whether a failed attempt counts towards the limit. */
  readonly counts?: boolean | undefined;
  readonly code?: string | undefined;
  readonly error?: string | undefined;
  /** The status of the answer, if it has one: 503. */
  readonly status?: number | undefined;
  /** What the destination answered. */
  readonly result?: string | undefined;
  readonly tookMs?: number | undefined;
}

export interface SettleRequest {
  readonly destination: string;
  readonly verdicts: readonly Verdict[];
  /** What each attempt records about the destination. */
  readonly terms?: { readonly windowMs: number; readonly keyForms: string } | undefined;
  /** Leases to give back. */
  readonly done: readonly Lease[];
  /** Writes messages that commit together with the verdicts. `gone`: the positions for which nothing was written. */
  readonly report?: ((tx: Connection, gone: readonly string[]) => Promise<void>) | undefined;
}

/** Slots and effects by their primary keys. The arguments of the function are fixed, so the terms reach it as settings. */
const settling = stated(
  "settled",
  6,
  `
       inbox.settle(inbox.declare_history($1::text, $19::text, $20::text::bigint, $21::text, true),
                    $2::text::smallint[], $3::text::bigint[], $4::text::smallint[],
                    $5::text::bigint[], $6::text::bigint[], $7::text::text[], $8::text::boolean[], $9::text::bigint[],
                    $10::text::boolean[], $11::text::text[], $12::text::text[], $13::text::text[], $14::text::integer[],
                    $15::text::text[], $16::text::integer[], $17::text::text[],
                    case when set_config('transactional_inbox.window_ms', $22::text, true)
                           || set_config('transactional_inbox.key_forms', $23::text, true) is not null then $18::text::text[] end)`,
);

/** How much of a result an attempt keeps. */
export const resultLimit = 4_096;

/** The result of a failed attempt. By it, `inbox.is_unclear` tells it from one of an earlier release, which proves nothing. */
const notAccepted = "not accepted";

/**
 * Records what became of effects, each with its attempt, and gives slots back, in one transaction. Resolves with the positions of
 * effects that this relay no longer leases. Nothing was written for these. Doing it twice is harmless.
 */
export async function settle(
  store: StoreCore,
  { destination, verdicts, terms, done, report }: SettleRequest,
): Promise<readonly string[]> {
  const texts = await Promise.all(verdicts.map((verdict) => textsOf(store.sealer, verdict)));
  const values = [
    destinationQueue(destination),
    numberArray(done.map(({ slot }) => slot)),
    numberArray(done.map(({ token }) => token)),
    numberArray(verdicts.map(({ lease }) => lease.slot)),
    numberArray(verdicts.map(({ lease }) => lease.token)),
    numberArray(verdicts.map(({ position }) => position)),
    nullableTextArray(verdicts.map(({ action }) => states[action])),
    booleanArray(verdicts.map(({ action, holdsKey = true }) => action !== "settle" && holdsKey)),
    nullableNumberArray(verdicts.map(({ delayMs }) => delayMs)),
    booleanArray(verdicts.map(({ counts = false }) => counts)),
    nullableTextArray(verdicts.map(({ outcome }) => outcome)),
    nullableTextArray(verdicts.map(({ code }) => code)),
    nullableTextArray(texts.map(({ error }) => error)),
    nullableNumberArray(verdicts.map(({ status }) => status)),
    nullableTextArray(
      texts.map(({ result }, at) => (verdicts[at]!.outcome === "failed" ? notAccepted : result)),
    ),
    nullableNumberArray(verdicts.map(({ tookMs }) => tookMs)),
    nullableTextArray(texts.map(({ group }) => group)),
    nullableTextArray(texts.map(({ shape }) => shape)),
    store.histories?.consumer,
    store.histories?.windows.get(destination)?.toString(),
    store.histories?.producer,
    terms?.windowMs.toString() ?? "",
    terms?.keyForms ?? "",
  ];
  const goneIn = (rows: readonly unknown[]): readonly string[] =>
    exceptionList(settling.exceptions(rows, values));
  if (report === undefined) return goneIn(await queryCommitted(store, settling.sql, values));
  // No transaction waits for a key.
  const sealer = (await store.sealer.withKey?.()) ?? store.sealer;
  return transaction(store, async (connection) => {
    const gone = goneIn(await connection.rows(settling.sql, values));
    await report({ ...connection, sealer }, gone);
    return gone;
  });
}

/** The state that an effect gets. A settled one is deleted. */
const states = { settle: undefined, schedule: "scheduled", quarantine: "quarantined" } as const;

type Texts = Readonly<Partial<Record<"error" | "result" | "group" | "shape", string>>>;

/** Texts may quote a body, so they are encrypted if bodies are. */
async function textsOf(sealer: Sealer, verdict: Verdict): Promise<Texts> {
  const { action, code = "", error, result, status } = verdict;
  const kept = result === undefined ? {} : { result: await sealer.sealText(safeText(result, resultLimit)) };
  if (error === undefined) return kept;
  const text = safeText(error, errorLimit);
  const sealed = await sealer.sealText(text);
  if (action !== "quarantine") return { ...kept, error: sealed };
  const { group, shape } = errorShape(status === undefined ? code : `${code} ${status}`, text);
  return { ...kept, error: sealed, group, shape: await sealer.sealText(shape) };
}

const booleanArray = (values: readonly boolean[]): string => `{${values.join(",")}}`;
