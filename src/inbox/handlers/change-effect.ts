import { descentOf } from "../../message/descent.ts";
import { identityDigest } from "../../message/identity.ts";
import type { Message } from "../../message/message.ts";
import { withAddress } from "../../outbox/check-effect.ts";
import { explainUnknown, tenantInDoubt, type Sought } from "../../outbox/explain-unknown.ts";
import type { ChangeIn, EffectAddress } from "../../store/effects/cancel.ts";
import { sendStatement } from "../../store/effects/send.ts";
import { InboxStatement } from "../../store/transaction/own-role.ts";
import type { HandlerTx } from "../handler.ts";
import { idDigestOf, type Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { asRequestedBefore, asSentBefore, type Requested } from "./effect-relatives.ts";
import { setTimers, type AskedTimer } from "./handler-timers.ts";
import {
  noteTakenWithoutTenant,
  withoutTenant,
  type Inheriting,
  type TenantSource,
} from "./inherit-tenant.ts";
import { requestedOf } from "../../store/effects/relatives.ts";

/** The call of a handler that an outbox belongs to. */
export interface OutboxCall extends TenantSource {
  readonly context: LaneContext;
  /** The handler's own `tx`, so that its savepoints and its turn hold for these statements. */
  readonly tx: HandlerTx & { asksFor(kind: "effect"): unknown };
  readonly item: Item | undefined;
  /** The message or the batch that the handler has got. */
  readonly subject: unknown;
}

/** An effect to change, and the calls that must be made before that. */
interface Change<Effect> {
  readonly effect: Effect;
  readonly earlier: readonly Requested[];
  readonly timers: readonly AskedTimer[];
}

/**
 * Cancels or replaces an effect in a handler's transaction. `earlier`: effects that were asked for in this transaction. They are stored
 * first, so that the change finds them. Storing them again at the end adds nothing, unless a savepoint has undone this.
 */
export async function changeEffect<Effect extends EffectAddress & Inheriting & Sought, Answer>(
  { context, tx, item, tenant }: OutboxCall,
  { effect, earlier, timers }: Change<Effect>,
  change: (tx: ChangeIn, effect: Effect) => Promise<Answer>,
): Promise<Answer> {
  const { store, settings } = context;
  const query: ChangeIn["query"] = (text, values) => tx.query(new InboxStatement(text, values));
  if (earlier.length > 0) {
    const effects = await asSentBefore(context, tx, earlier);
    const { text, values = [] } = await sendStatement(store, undefined, effects, false);
    await query(text, values);
  }
  if (timers.length > 0) await setTimers(tx, timers, { isEarly: true });
  const within: ChangeIn = { store, query, cause: item && causeOf(context.name.consumer, item) };
  const forms = effect.inheritsTenant === true ? [effect, withoutTenant(effect)] : [effect];
  const requested = await asRequestedBefore(
    context,
    tx,
    forms.map((form) => ({ effect: form, item })),
  );
  let answer = await change(within, withAddress(requested[0]!));
  const bare = answer === "unknown" ? requested[1] : undefined;
  if (bare !== undefined) {
    // An effect that a declared consumer has requested without a tenant belongs to no tenant. The handler may mean it, or its tenant's.
    if ((await requestedOf(tx, store.schema, [bare.digest])).get(bare.digest) === true)
      throw tenantInDoubt(bare);
    answer = await change(within, withAddress(bare));
    if (answer !== "unknown") noteTakenWithoutTenant(settings.log, effect);
  }
  if (answer === "unknown")
    await explainUnknown(within, effect, {
      log: settings.log,
      usual: { tenant, producer: settings.outbox.producer },
    });
  return answer;
}

/** Versions of a consumer make each replacement once, so that a version that lags does not put an older one back. */
function causeOf(consumer: string, item: Item): ChangeIn["cause"] {
  const descent = descentOf(consumer);
  if (descent?.isCorrection === true) return undefined;
  return { shared: identityDigest(`${descent?.name ?? consumer}@`, item), own: idDigestOf(item) };
}

/** The size of the payloads and headers that a handler has got. */
export const bytesOfCall = (call: OutboxCall | undefined): number =>
  ([call?.subject ?? []].flat() as Message[]).reduce(
    (sum, { bytes, headers }) => sum + (bytes?.byteLength ?? 0) + Buffer.byteLength(JSON.stringify(headers)),
    0,
  );
