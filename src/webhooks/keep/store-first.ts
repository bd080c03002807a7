import { notInTime } from "../../inbox/calls/begin-limit.ts";
import type { RouteEngine } from "../../inbox/engine.ts";
import { ensureRequestState, isWebhook } from "../../inbox/stored-webhooks/request-state.ts";
import type { Received } from "../../message/message.ts";
import type { Processed } from "../../message/outcome.ts";
import { beforeHandler } from "../../store/queue/unapplied.ts";

/**
 * Stores the webhooks of a request before their handlers run. That costs a commit, so a route does it only after a process has died.
 * The request then takes the place of its copies, and answers as usual. If the process dies again, a worker finds the copies, and its
 * crash guard moves the one that kills to quarantine. Resolves with the outcomes to answer with if no handler may run now.
 */
export async function storeFirst(
  engine: RouteEngine,
  all: readonly Received[],
): Promise<Processed[] | undefined> {
  const webhooks = all.filter(isWebhook).filter((one) => !ensureRequestState(one).isQuestion);
  for (const one of webhooks) ensureRequestState(one).unapplied = beforeHandler;
  const outcomes = await engine.accept(webhooks);
  let isSuspect = false;
  for (const [i, one] of webhooks.entries()) {
    const { outcome, waitsFor } = outcomes[i]!;
    const isStoredFirst = waitsFor === "worker";
    Object.assign(ensureRequestState(one), { unapplied: undefined, storing: undefined, isStoredFirst });
    // Its last delivery has never ended, so this one might kill the process too.
    if (outcome === "stored" && !isStoredFirst)
      isSuspect ||= (await engine.answers.findStored(one)).some(
        ({ code }) => code === beforeHandler.failure!.code,
      );
  }
  if (isSuspect) return all.map(notInTime);
  const isSettled = ({ outcome, settle }: Processed): boolean => settle === "ack" && outcome !== "stored";
  return webhooks.length === all.length && outcomes.every(isSettled) ? outcomes : undefined;
}
