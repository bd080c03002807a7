import { effectDigest, isDerivedEffectId } from "../../outbox/effect-id.ts";
import type { NamedEffect } from "../../store/effects/effect-results.ts";
import { requestedOf } from "../../store/effects/relatives.ts";
import { formerNames } from "../../store/former-names.ts";
import { inSchema } from "../../store/in-schema.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import { InboxStatement } from "../../store/transaction/own-role.ts";

/** A consumer that requests effects in one schema, in a handler or outside. */
export interface Requester {
  readonly name: { readonly consumer: string };
  readonly store: { readonly schema: string };
  readonly settings: { readonly formerConsumer: string | undefined };
}

/** The former names of a consumer, once this process has read them. */
const known = new WeakMap<Requester["name"], readonly string[]>();

/** Gives each effect the identity under which a former name of the consumer has requested it, if one has. */
export async function asFormerlyRequested<Effect extends NamedEffect>(
  { name, store: { schema }, settings: { formerConsumer } }: Requester,
  tx: Pick<LaneTransaction, "query">,
  effects: readonly Effect[],
): Promise<readonly Effect[]> {
  const isOwn = ({ producer, id }: Effect): boolean => producer === name.consumer && !isDerivedEffectId(id);
  if (!effects.some(isOwn)) return effects;
  let formers = known.get(name);
  if (formers === undefined) {
    const storedFor = (consumer: string): Promise<readonly string[]> =>
      formerNames(
        async (sql, values) =>
          (await tx.query<{ name: string }>(new InboxStatement(inSchema(sql, schema), values))).rows,
        consumer,
      );
    // The option may not be recorded yet.
    const given = formerConsumer === undefined ? [] : [formerConsumer, ...(await storedFor(formerConsumer))];
    known.set(name, (formers = [...new Set([...given, ...(await storedFor(name.consumer))])]));
  }
  if (formers.length === 0) return effects;
  const forms = effects.map((effect) => [
    effect,
    ...(isOwn(effect) ? formers : []).map((producer) => ({
      ...effect,
      producer,
      digest: effectDigest(effect.destination, { ...effect, producer }),
    })),
  ]);
  const digests = forms.flat().map(({ digest }) => digest);
  const existing = await requestedOf(tx, schema, digests);
  return forms.map((own) => own.find(({ digest }) => existing.has(digest)) ?? own[0]!);
}
