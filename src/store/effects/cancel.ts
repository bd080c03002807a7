import { InboxError } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import { writeMark } from "../../util/sql-text/statement-kind.ts";
import { bodyArray } from "../array.ts";
import type { StoreFacts } from "../connection.ts";
import { safeText } from "../safe-text.ts";
import { inSchema } from "../in-schema.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { unclearAnswer } from "../stated-answer.ts";
import type { NamedEffect } from "./effect-results.ts";
import { signedDelay, type NewEffect } from "./effect.ts";

/**
 * What a cancellation found. No relay takes the effect after the commit, whatever the answer.
 * - `cancelled`: it has not arrived, and never will. Also if it was cancelled or discarded before, or has expired.
 * - `already-sent`: the destination has confirmed it.
 * - `may-have-been-sent`: a relay has it in hand now, or an earlier attempt got no clear answer.
 * - `unknown`: it was never requested, or is deleted.
 */
export type CancelAnswer = "cancelled" | "already-sent" | "may-have-been-sent" | "unknown";

/** `replaced`: only the new body will be sent. With any other answer nothing was changed. `cancelled`: it will never be sent. */
export type ReplaceAnswer = "replaced" | CancelAnswer;

/** A checked name of an effect. */
export interface EffectAddress extends NamedEffect {
  /** Whether its id follows from a message. Only such effects are stored in bundles. */
  readonly mayBeBundled: boolean;
}

/** Where a change runs: a transaction that someone else will end. */
export interface ChangeIn {
  readonly store: StoreFacts;
  /** As for `sendStatement`. */
  readonly proof?: string | undefined;
  /** The message whose handler makes the change: a digest that all versions of its consumer share, and its own. */
  readonly cause?: { readonly shared: string; readonly own: string } | undefined;
  /** The person who cancels. Without one, the history names the effect's producer. */
  readonly by?: string | undefined;
  query(text: string, values: readonly unknown[]): Promise<{ readonly rows: readonly unknown[] }>;
}

/** By primary keys and attempt_digest. */
const cancelSql = `
select inbox.cancel_by($1::text, $2::text, $3::text::uuid, $4::text, $5::text, $6::text::boolean) as answer ${writeMark}`;

/** The same. */
const replaceSql = `
select inbox.replace_effect($1::text, $2::text, $3::text::uuid, $4::text, $5::text, $6::text, $7::text, $8::text,
                            ($9::text::bytea[])[1], $10::text, decode($11::text, 'hex'), $12::text::bigint, $13::text::bigint,
                            $14::text::uuid, $15::text::uuid) as answer ${writeMark}`;

const cancelAnswers = ["cancelled", "already-sent", "may-have-been-sent", "unknown"] as const;

const addressValues = ({ proof }: ChangeIn, { destination, digest, id, mayBeBundled }: EffectAddress) => [
  proof ?? null,
  destinationQueue(destination),
  digest,
  mayBeBundled ? id : null,
];

/** Cancels an effect. */
export async function cancelEffect(tx: ChangeIn, effect: EffectAddress): Promise<CancelAnswer> {
  const { rows } = await tx.query(inSchema(cancelSql, tx.store.schema), [
    ...addressValues(tx, effect),
    safeText(tx.by ?? effect.producer, 256),
    String(tx.by !== undefined),
  ]);
  return answerIn(rows, cancelAnswers);
}

/** Replaces the effect with this digest. Throws `invalid-effect` if that has another key. */
export async function replaceEffect(tx: ChangeIn, effect: NewEffect & EffectAddress): Promise<ReplaceAnswer> {
  const { schema, sealer } = tx.store;
  const { destination, digest, id, key, type, time, fingerprint, lifetimeMs } = effect;
  const body = await sealer.seal({ consumer: destinationQueue(destination), digest }, effect);
  const what = [key, type, time?.toISOString(), body.headers, bodyArray([body.payload]), body.keyId];
  const when = [signedDelay(effect)?.toString(), lifetimeMs?.toString()];
  const cause = [tx.cause?.shared, tx.cause?.own];
  const values = [...what, fingerprint, ...when, ...cause].map((value) => value ?? null);
  const { rows } = await tx.query(inSchema(replaceSql, schema), [...addressValues(tx, effect), ...values]);
  const answer = answerIn(rows, ["replaced", "other-key", ...cancelAnswers]);
  if (answer !== "other-key") return answer;
  throw new InboxError(
    "invalid-effect",
    `A replacement cannot change the key of the effect ${showValue(id)}. Cancel it, and send one with another id.`,
  );
}

function answerIn<Answer extends string>(rows: readonly unknown[], answers: readonly Answer[]): Answer {
  const answer = answers.find((one) => one === (rows[0] as { answer?: unknown } | undefined)?.answer);
  if (answer === undefined) throw unclearAnswer();
  return answer;
}
