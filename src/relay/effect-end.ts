import { ignore } from "../errors.ts";
import type { Identity } from "../message/message.ts";
import { listened, publish, type Events } from "../observe/events.ts";
import type { StoreCore } from "../store/connection.ts";
import { lastStatuses } from "../store/effects/effect-results.ts";
import type { KeptResult } from "../store/effects/result-messages.ts";
import type { Verdict } from "../store/effects/settle.ts";
import { resendSource } from "../store/history/resend-effects.ts";
import type { TakenMessage } from "../store/queue/take.ts";

/** A verdict, and the event to publish after its commit. An effect that is sent again has no event. */
export interface Conclusion extends Verdict {
  readonly end?: Events["effect-ended"];
  /** The effect's digest, if it ends unsent. */
  readonly digest?: string;
  /** For a `resultRoute`: the effect that was sent, and its result. */
  readonly sent?: Identity & { readonly result: Promise<KeptResult | undefined> };
  /** The effect's digest, if only an earlier attempt can have a status. */
  readonly triedAs?: string | undefined;
  /** Called after the commit, unless a lost lease has left the effect as it was. */
  readonly onWritten?: () => void;
}

/** Adds the event to a verdict that ends its effect. */
export function withEnd(
  destination: string,
  taken: TakenMessage,
  verdict: Verdict,
  hasResultRoute = false,
): Conclusion {
  const isSent = verdict.outcome === "sent";
  if (verdict.action === "schedule" || (isSent && !listened("effect-ended"))) return verdict;
  const { id, tenant, producer, key, digest } = taken;
  const isResend = taken.source === resendSource;
  const isUnclear =
    taken.mayHaveArrived === true || verdict.outcome === "ambiguous" || verdict.code === "crashed";
  const mayHaveArrived = isSent || isResend || isUnclear;
  // The SQL function `settle` lets no such effect end in doubt.
  const stays = verdict.action === "quarantine" || (hasResultRoute && isUnclear && !isResend);
  const outcome = isSent ? "sent" : stays ? "quarantined" : "expired";
  const { status } = verdict;
  const end = {
    destination,
    id,
    tenant,
    producer,
    ...(key !== undefined && { key }),
    outcome,
    mayHaveArrived,
    isResend,
  } as const;
  if (status !== undefined) return { ...verdict, digest, end: { ...end, status } };
  return { ...verdict, digest, end, triedAs: !isSent && taken.lastCode !== undefined ? digest : undefined };
}

/** Returns the verdicts that were written. `gone`: the positions for which nothing was. */
export function writtenOf(verdicts: readonly Conclusion[], gone: readonly string[]): readonly Conclusion[] {
  // A relay that has lost a lease may take the effect again. Only the verdict under the later lease is written.
  const written = new Map<string, Conclusion>();
  for (const verdict of verdicts) {
    const other = written.get(verdict.position);
    if (other === undefined || BigInt(verdict.lease.token) > BigInt(other.lease.token))
      written.set(verdict.position, verdict);
  }
  for (const position of gone) written.delete(position);
  return [...written.values()];
}

/** Publishes the events of verdicts that have committed. `store` has the statuses of earlier attempts. Never rejects. */
export async function publishEnds(
  verdicts: readonly Conclusion[],
  gone: readonly string[],
  store?: StoreCore,
): Promise<void> {
  if (!listened("effect-ended")) return;
  const written = writtenOf(verdicts, gone);
  const tried = written.flatMap(({ triedAs }) => triedAs ?? []);
  // The event matters more than its status.
  const statuses =
    tried.length === 0 || store === undefined ? undefined : await lastStatuses(store, tried).catch(ignore);
  for (const { end, triedAs = "" } of written) {
    const status = statuses?.get(triedAs);
    if (end !== undefined) publish("effect-ended", status === undefined ? end : { ...end, status });
  }
}
