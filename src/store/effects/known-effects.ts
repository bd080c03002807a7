import { AsyncLocalStorage } from "node:async_hooks";
import { hexArray } from "../array.ts";
import { inSchema } from "../in-schema.ts";
import type { LaneTransaction } from "../transaction/lane-transaction.ts";
import { InboxStatement } from "../transaction/own-role.ts";

/** Gets the digest of an effect that is not stored, because its id was requested before. */
export type OnKnownEffect = (digest: string) => void;

/** Set around the handler of a replay that sends effects. The command and a handler's module may load two copies of this package. */
export const knownEffectWatch: AsyncLocalStorage<OnKnownEffect> = ((
  globalThis as Record<symbol, AsyncLocalStorage<OnKnownEffect> | undefined>
)[Symbol.for("transactional-inbox.known-effects")] ??= new AsyncLocalStorage<OnKnownEffect>());

/** By `effect_pkey`. A `cancel` or a `replace` may have stored this transaction's own effects already. */
const knownSql = `
select replace(e.digest::text, '-', '') as digest
  from inbox.effect e where e.digest = any ($1::text::uuid[]) and e.requested_at <> transaction_timestamp()`;

/** Returns the digests of those effects that another transaction has requested. */
export async function knownEffects(
  tx: Pick<LaneTransaction, "query">,
  schema: string,
  effects: readonly { readonly digest: string }[],
): Promise<readonly string[]> {
  const digests = hexArray(effects.map(({ digest }) => digest));
  const { rows } = await tx.query<{ digest: string }>(
    new InboxStatement(inSchema(knownSql, schema), [digests]),
  );
  return rows.map(({ digest }) => digest);
}
