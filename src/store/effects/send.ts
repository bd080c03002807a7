import { causes, hasCode } from "../../errors.ts";
import { computeFingerprint } from "../../message/fingerprint.ts";
import { roundedForms } from "../../message/large-integers.ts";
import { writeMark } from "../../util/sql-text/statement-kind.ts";
import {
  bodyArray,
  byteaArray,
  hexArray,
  nullableNumberArray,
  nullableTextArray,
  textArray,
} from "../array.ts";
import type { StoreFacts } from "../connection.ts";
import { userTransaction, type UserTransaction } from "../drivers/user-transaction.ts";
import { inSchema } from "../in-schema.ts";
import { aborted, openTransaction, twoTransactions } from "../transaction/check-transaction.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { exceptionList, stated } from "../stated-answer.ts";
import type { Statement } from "../statement.ts";
import { gateOf, type EffectGate } from "./effect-gate.ts";
import { signedDelay, type NewEffect } from "./effect.ts";
import { noteRequests } from "./requests.ts";

/** A whole batch in one call, by `effect_pkey`. A function for the same reasons as the claim. */
const sending = stated(
  "new",
  3,
  `${writeMark}
       inbox.refuse_cancelled(
       inbox.send($1::text, $2::text::text[], $3::text::uuid[], $4::text::text[], $5::text::text[], $6::text::text[],
                  $7::text::text[], $8::text::text[], $9::text::text[], $10::text::text[], $11::text::bytea[],
                  $12::text::text[], $13::text::bytea[], $14::text::bigint[], $15::text::bigint[],
                  case when set_config('transactional_inbox.inherited_keys', $18::text, true) is not null then $16::boolean end), $17::text::uuid[])`,
);

/** The same for one effect, without arrays. */
const sendingOne = stated(
  "new",
  3,
  `${writeMark}
       inbox.refuse_cancelled(
       inbox.send_one($1::text, $2::text, $3::text::uuid, $4::text, $5::text, $6::text, $7::text, $8::text, $9::text, $10::text,
                      ($11::text::bytea[])[1], $12::text, decode($13::text, 'hex'), $14::text::bigint, $15::text::bigint,
                      $16::boolean), $17::text::uuid[])`,
);

/** `markAsDeclared` as the condition of a select without `from`, which saves a round trip. PostgreSQL computes it before the columns. */
const markingAsDeclared = "set_config('transactional_inbox.declared_effects', 'true', true) = 'true'";

/**
 * Runs `work` in a transaction that someone else opened and will end. `caller`: the function that needs it. If a replay keeps effects out
 * of this transaction, nothing runs, and it resolves with `undefined`.
 */
export async function inCallersTransaction<Result>(
  tx: unknown,
  { caller, effects }: { readonly caller: string; readonly effects: readonly Parameters<EffectGate>[0][] },
  work: (transaction: UserTransaction, proof: string) => Promise<Result>,
): Promise<Result | undefined> {
  const transaction = userTransaction(tx, caller);
  if (effects.length === 0) return undefined;
  const proof = await openTransaction(transaction, caller);
  try {
    const gate = await gateOf(transaction);
    for (const effect of effects) gate?.(effect);
    return gate === undefined ? await work(transaction, proof) : undefined;
  } catch (error) {
    // The functions refuse before they write.
    if (hasCode(error, "25P01")) throw twoTransactions(caller);
    if (hasCode(error, "25P02")) throw aborted(caller);
    throw error;
  }
}

/** Requests effects in a transaction that someone else opened and will end. Resolves with the fingerprints of known effects, by digest. */
export async function sendEffects(
  {
    store,
    tx,
    proof,
  }: {
    readonly store: StoreFacts;
    readonly tx: {
      query(text: string, values: readonly unknown[]): Promise<{ readonly rows: readonly unknown[] }>;
    };
    readonly proof: string | undefined;
  },
  effects: readonly NewEffect[],
): Promise<ReadonlyMap<string, string>> {
  const { text, values } = await sendStatement(store, proof, effects, false);
  // Otherwise a tenant's effect with the same id would count as this effect.
  const isDeclared = effects.some(({ tenant }) => tenant === "");
  const { rows } = await tx.query(isDeclared ? `${text} where ${markingAsDeclared}` : text, values ?? []);
  noteRequests(store.schema, effects);
  const known = exceptionList<[digest: string, fingerprint: string | null]>(sending.exceptions(rows, values));
  return new Map(known.map(([digest, fingerprint]) => [digest, fingerprint ?? ""]));
}

/**
 * `proof`: what `transaction_timestamp()` was in the transaction; `undefined` if the transaction is the inbox's own. `strict`: an effect
 * with another payload under the same id fails the statement, and with it the transaction.
 */
export async function sendStatement(
  { schema, sealer }: StoreFacts,
  proof: string | undefined,
  effects: readonly NewEffect[],
  strict: boolean,
): Promise<Statement> {
  const checked = hexArray(effects.filter((one) => one.failsIfEndedUnsent).map(({ digest }) => digest));
  if (effects.length === 1 && effects[0]!.inheritsKey !== true) {
    const effect = effects[0]!;
    const { digest, tenant, producer, id, key, type, time, lifetimeMs } = effect;
    const queue = destinationQueue(effect.destination);
    const { headers, payload, keyId } = await sealer.seal({ consumer: queue, digest }, effect);
    const [delay, lifetime] = [signedDelay(effect), lifetimeMs].map((ms) =>
      ms === undefined ? ms : String(Math.round(ms)),
    );
    const names = [proof, queue, digest, tenant, producer, id, key, type, time?.toISOString()];
    const values = [
      ...names,
      headers,
      bodyArray([payload]),
      keyId,
      fingerprintsOf(effect),
      delay,
      lifetime,
      strict,
      checked,
    ];
    return { text: inSchema(sendingOne.sql, schema), values: values.map((value) => value ?? null) };
  }
  const bodies = await Promise.all(
    effects.map((effect) =>
      sealer.seal({ consumer: destinationQueue(effect.destination), digest: effect.digest }, effect),
    ),
  );
  return {
    text: inSchema(sending.sql, schema),
    values: [
      proof ?? null,
      textArray(effects.map(({ destination }) => destinationQueue(destination))),
      hexArray(effects.map(({ digest }) => digest)),
      textArray(effects.map(({ tenant }) => tenant)),
      textArray(effects.map(({ producer }) => producer)),
      textArray(effects.map(({ id }) => id)),
      nullableTextArray(effects.map(({ key }) => key)),
      nullableTextArray(effects.map(({ type }) => type)),
      nullableTextArray(effects.map(({ time }) => time?.toISOString())),
      textArray(bodies.map(({ headers }) => headers)),
      bodyArray(bodies.map(({ payload }) => payload)),
      nullableTextArray(bodies.map(({ keyId }) => keyId)),
      byteaArray(effects.map(fingerprintsOf)),
      nullableNumberArray(effects.map(signedDelay)),
      nullableNumberArray(effects.map(({ lifetimeMs }) => lifetimeMs)),
      strict,
      checked,
      hexArray(effects.filter((one) => one.inheritsKey).map(({ digest }) => digest)),
    ],
  };
}

/** An effect's own fingerprint, followed by those of its rounded forms. The SQL function `same_payload` compares them. */
const fingerprintsOf = ({ fingerprint, payload }: NewEffect): string =>
  roundedForms(payload).reduce((all, form) => all + computeFingerprint("b", form).digest, fingerprint);

/** The digest of the effect for which a statement of `sendStatement` failed; `undefined` for any other error. */
export function conflictIn(error: unknown): string | undefined {
  if (!hasCode(error, "23505")) return undefined;
  for (const link of causes(error)) {
    // Prisma keeps only the message.
    const { originalMessage, detail = originalMessage } = link as Record<string, unknown>;
    const [, digest] =
      /^(?:The )?effect ([0-9a-f-]{36})\b/.exec(typeof detail === "string" ? detail : "") ?? [];
    if (digest !== undefined) return digest.replaceAll("-", "");
  }
  return undefined;
}
