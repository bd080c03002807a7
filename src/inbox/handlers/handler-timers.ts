// A handler's `setTimer` needs no `await`. Its calls are collected, and made after the handler's other effects are stored.
import { randomUUID } from "node:crypto";
import { descentOf } from "../../message/descent.ts";
import { identityDigest } from "../../message/identity.ts";
import type { Message } from "../../message/message.ts";
import type { Timer } from "../../outbox/check-timer.ts";
import { suffixOf, timerOf } from "../../outbox/timer-id.ts";
import type { KeySource } from "../../outbox/timer-key.ts";
import { setTimer, type TimerCaller } from "../../outbox/timer-runs.ts";
import type { ChangeIn } from "../../store/effects/cancel.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import { InboxStatement } from "../../store/transaction/own-role.ts";
import { isTimerRun } from "../item.ts";
import type { OutboxCall } from "./change-effect.ts";
import { asSentBefore } from "./effect-relatives.ts";

/** A call of `setTimer` in a handler. */
export interface AskedTimer {
  /** The position of its handler in the transaction. */
  readonly index: number;
  /** Its position among the effects of that handler. */
  readonly position: number;
  readonly timer: Timer;
  readonly call: OutboxCall;
  /** Set once it has been made before its handler's end, for a `cancel` or a `replace`. */
  mark?: string;
}

/** The marks are a setting of the transaction, so a rollback to a savepoint takes a mark back together with its call. */
const marksSql = "select coalesce(current_setting('transactional_inbox.set_timers', true), '') as marks";
const markSql = `
select set_config('transactional_inbox.set_timers', concat(current_setting('transactional_inbox.set_timers', true), $1::text), true)`;

/** Where a handler's timers get their key from. The item has the key as it is stored, which the handler may see decoded. */
export const keySourceOf = (call: OutboxCall | undefined): KeySource | undefined =>
  call?.isBatch === true ? (call.subject as readonly Message[]) : call?.item?.message;

/** Names the message of a handler for the record of a timer. A batch has no single message. */
export function timerCallerOf({ context: { name, settings }, item, isBatch }: OutboxCall): TimerCaller {
  const caller = { consumer: name.consumer, isCorrection: descentOf(name.consumer)?.isCorrection };
  if (isBatch || item === undefined) return caller;
  // Such a route applies another payload under a known id as another message.
  const payload = settings.protect.kind === "idempotent" ? item.fingerprint.digest : "";
  const run = isTimerRun(item) ? { timer: timerOf(item.message)!, suffix: suffixOf(item.id) } : undefined;
  return { ...caller, cause: identityDigest(`@timer${payload}`, item), run };
}

/** Makes these calls in their order, apart from those that are made already. `isEarly`: their handlers have not all ended. */
export async function setTimers(
  tx: Pick<LaneTransaction, "query">,
  asked: readonly AskedTimer[],
  { isEarly }: { readonly isEarly: boolean },
): Promise<void> {
  const query: ChangeIn["query"] = (text, values) => tx.query(new InboxStatement(text, values));
  for (const one of asked) {
    const { context, item } = one.call;
    if (one.mark !== undefined) {
      const { marks } = (await query(marksSql, [])).rows[0] as { marks: string };
      if (marks.includes(one.mark)) continue;
    }
    const timer = (await asSentBefore(context, tx, [{ effect: one.timer, item }]))[0]!;
    const isSet = await setTimer({ store: context.store, query }, timer, timerCallerOf(one.call));
    if (!isSet) context.settings.outbox.onKnown?.(timer.digest);
    if (isEarly) await query(markSql, [(one.mark ??= randomUUID())]);
  }
}
