import type { Outcome } from "../message/outcome.ts";
import { subscribe } from "./events.ts";
import { processMetrics as metrics } from "./metrics.ts";
import { reasonOf } from "./reason.ts";
import type { Tally } from "./tally.ts";

const quarantined: ReadonlySet<Outcome> = new Set<Outcome>(["rejected", "conflict", "late"]);

/**
 * Turns the events of this process into numbers, until you call the returned function. Whatever shows or stores numbers
 * gets them here.
 */
export function countEvents(tally: Tally): () => void {
  const stops = [
    subscribe("outcome", ({ consumer, route, message, outcome, error }) => {
      tally.record(metrics.routeMessages, [consumer, route, outcome], 1);
      tally.record(metrics.messages, [consumer, message?.producer ?? "unknown", outcome], 1);
      if (quarantined.has(outcome)) tally.record(metrics.quarantined, [consumer, reasonOf(error)], 1);
    }),
    subscribe("failed", ({ consumer, route, reason }) => {
      tally.record(metrics.handlerFailures, [consumer, reason], 1);
      tally.record(metrics.routeFailures, [consumer, route, reason], 1);
    }),
    subscribe("refused", ({ consumer, route, reason }) =>
      tally.record(metrics.routeRefusals, [consumer, route, reason], 1),
    ),
    subscribe("rolled-back", ({ consumer, reason }) =>
      tally.record(metrics.transactionRetries, [consumer, reason], 1),
    ),
    subscribe("claimed", ({ consumer, ms }) => tally.record(metrics.claimDuration, [consumer], ms / 1_000)),
    subscribe("handled", ({ consumer, route, ms }) => {
      tally.record(metrics.handlerDuration, [consumer], ms / 1_000);
      tally.record(metrics.routeDuration, [consumer, route], ms / 1_000);
    }),
    subscribe("committed", ({ consumer, size, ms }) => {
      tally.record(metrics.transactionDuration, [consumer], ms / 1_000);
      tally.record(metrics.transactionMessages, [consumer], size);
    }),
    subscribe("lag", ({ consumer, source, messages }) => {
      // The other sources report again soon.
      if (messages === undefined) tally.clear(metrics.sourceLag);
      else tally.record(metrics.sourceLag, [consumer, source], messages);
    }),
    subscribe("id-fault", ({ consumer, producer, fault, messages }) =>
      tally.record(metrics.idFaults, [consumer, producer, fault], messages),
    ),
    subscribe("relay-answered", ({ destination, answer }) =>
      tally.record(metrics.outboxAttempts, [destination, answer], 1),
    ),
  ];
  return () => {
    for (const stop of stops) stop();
  };
}
