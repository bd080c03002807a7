import { listened, publish, type Events } from "../observe/events.ts";
import type { Verdict } from "../store/effects/settle.ts";
import { resendSource } from "../store/history/resend-effects.ts";
import type { TakenMessage } from "../store/queue/take.ts";

/** A verdict, and the event to publish after its commit. An effect that is sent again has no event. */
export interface Conclusion extends Verdict {
  readonly end?: Events["effect-ended"];
}

/** Adds the event to a verdict that ends its effect. */
export function withEnd(destination: string, taken: TakenMessage, verdict: Verdict): Conclusion {
  if (verdict.action === "schedule" || !listened("effect-ended")) return verdict;
  const { id, tenant, producer } = taken;
  const isSent = verdict.outcome === "sent";
  const outcome = verdict.action === "quarantine" ? "quarantined" : isSent ? "sent" : "expired";
  const isResend = taken.source === resendSource;
  const isUnclear =
    taken.mayHaveArrived === true || verdict.outcome === "ambiguous" || verdict.code === "crashed";
  const mayHaveArrived = isSent || isResend || isUnclear;
  return { ...verdict, end: { destination, id, tenant, producer, outcome, mayHaveArrived, isResend } };
}

/** Publishes the events of verdicts that have committed. `gone`: the positions for which nothing was written. */
export function publishEnds(verdicts: readonly Conclusion[], gone: readonly string[]): void {
  if (!listened("effect-ended")) return;
  // A relay that has lost a lease may take the effect again. Only the verdict under the later lease is written.
  const written = new Map<string, Conclusion>();
  for (const verdict of verdicts) {
    const other = written.get(verdict.position);
    if (other === undefined || BigInt(verdict.lease.token) > BigInt(other.lease.token))
      written.set(verdict.position, verdict);
  }
  for (const position of gone) written.delete(position);
  for (const { end } of written.values()) if (end !== undefined) publish("effect-ended", end);
}
