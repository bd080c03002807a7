import type { BrokerFacts } from "../../brokers/broker-facts.ts";
import { forDuration, showDuration } from "../../util/duration.ts";

/** What only you know, in milliseconds. What you leave out is listed as not declared, and does not count. */
export interface DeclaredFacts {
  /** The longest time that the consumer, or its database, may be down. */
  readonly longestOutageMs?: number | undefined;
  /** How far back someone will ever set the consumer of a log. Default: as far as the log goes. */
  readonly maxRewindMs?: number | undefined;
  /** After how long dead letters are redriven at the latest. Default: as long as the queue keeps them. */
  readonly maxRedriveMs?: number | undefined;
  /** How long a producer without an answer sends again. */
  readonly producerRetryMs?: number | undefined;
  /** How far back an outbox may be sent again, by its relay or by hand. */
  readonly outboxReplayMs?: number | undefined;
  /** How long partners send a document again. In EDI that is 7 to 30 days. */
  readonly partnerRetryMs?: number | undefined;
  /** The age of the oldest backup from which the consumer's database may be restored. */
  readonly restoreMs?: number | undefined;
  /** The same for the producer's database. Its outbox then no longer knows what it sent. */
  readonly producerRestoreMs?: number | undefined;
  /** How far back you plan to replay messages: from files, an archive or another inbox. */
  readonly plannedReplayMs?: number | undefined;
  /** How old a signed request may be when you accept it. */
  readonly requestToleranceMs?: number | undefined;
}

/** A way in which a message can arrive again after it was applied. */
export type ScenarioName =
  | "redelivery"
  | "rewind"
  | "dead-letter redrive"
  | "producer retry"
  | "outbox replay"
  | "partner retry"
  | "restore"
  | "producer restore"
  | "planned replay"
  | "request replay";

export interface Scenario {
  /** The way in which a copy can arrive. */
  readonly name: ScenarioName;
  /** `undefined` if it does not depend on a broker. */
  readonly broker: string | undefined;
  /** How long after a message was applied its last copy can arrive, in milliseconds. `undefined`: not declared. */
  readonly reachMs: number | undefined;
  /** What happens, or what you have to declare. */
  readonly how: string;
}

interface DeclaredScenario {
  readonly name: ScenarioName;
  readonly field: keyof DeclaredFacts;
  readonly how: (span: string) => string;
  /** Asked if the fact is not declared. */
  readonly question: string;
}

/** What sends a message to the broker again. */
const sentAgain: readonly DeclaredScenario[] = [
  {
    name: "producer retry",
    field: "producerRetryMs",
    how: (span) => `a producer without an answer sends again for ${span}`,
    question: "how long does a producer without an answer send again?",
  },
  {
    name: "outbox replay",
    field: "outboxReplayMs",
    how: (span) => `an outbox is sent again, up to ${span} back`,
    question: "how far back may an outbox be sent again?",
  },
  {
    name: "partner retry",
    field: "partnerRetryMs",
    how: (span) => `a partner sends a document again within ${span}`,
    question: "how long do partners send documents again? In EDI that is 7 to 30 days",
  },
  {
    name: "restore",
    field: "restoreMs",
    how: (span) =>
      `the database is restored from a backup that is ${span} old, and its sources are set back as far`,
    question: "how old may a backup be when you restore the database from it?",
  },
  {
    name: "producer restore",
    field: "producerRestoreMs",
    how: (span) =>
      `a producer is restored from a backup that is ${span} old, and sends again what it does not know`,
    question: "how old may a backup be when a producer is restored from it?",
  },
  {
    name: "planned replay",
    field: "plannedReplayMs",
    how: (span) => `you replay messages that are up to ${span} old`,
    question: "how far back do you plan to replay messages?",
  },
  {
    name: "request replay",
    field: "requestToleranceMs",
    how: (span) => `someone sends a captured request again, and its signature is valid for ${span}`,
    question: "how old may a signed request be?",
  },
];

/** Every way in which a copy can arrive late, and how late. */
export function scenariosOf(brokers: readonly BrokerFacts[], declared: DeclaredFacts): readonly Scenario[] {
  // However a copy reaches a broker, it can wait there as long as a message whose acknowledgement was lost.
  const waitMs = Math.max(
    declared.longestOutageMs ?? 0,
    ...brokers.map((broker) => redeliveryMs(broker, declared) ?? 0),
  );
  const waits = waitMs > 0 ? `, and the copy waits up to ${showDuration(waitMs)} in the broker` : "";
  return [
    ...brokers.flatMap((broker) => [
      redelivery(broker, declared),
      ...rewind(broker, declared),
      ...redrive(broker, declared, waitMs),
    ]),
    ...sentAgain.map(({ name, field, how, question }) => {
      const ms = declared[field];
      if (ms === undefined) return { name, broker: undefined, reachMs: undefined, how: question };
      return { name, broker: undefined, reachMs: ms + waitMs, how: `${how(showDuration(ms))}${waits}` };
    }),
  ];
}

/** How long after it was applied a message can be delivered again because its acknowledgement was lost. */
function redeliveryMs(
  { retentionMs, redeliverAfterMs = 0 }: BrokerFacts,
  { longestOutageMs }: DeclaredFacts,
): number | undefined {
  if (longestOutageMs !== undefined) return Math.min(retentionMs, redeliverAfterMs + longestOutageMs);
  return Number.isFinite(retentionMs) ? retentionMs : undefined;
}

function redelivery(broker: BrokerFacts, declared: DeclaredFacts): Scenario {
  const reachMs = redeliveryMs(broker, declared);
  const kept = `the broker keeps messages ${forDuration(broker.retentionMs)}`;
  const { longestOutageMs } = declared;
  let how = `an acknowledgement is lost, and ${kept}. Declare the longest outage if that is shorter`;
  if (reachMs === undefined) how = "how long may the consumer be down? The broker keeps messages forever";
  else if (longestOutageMs !== undefined)
    how = `an acknowledgement is lost, and the consumer is down for ${showDuration(longestOutageMs)}; ${kept}`;
  return { name: "redelivery", broker: broker.name, reachMs, how };
}

function rewind(
  { name: broker, kind, retentionMs }: BrokerFacts,
  { maxRewindMs = Infinity }: DeclaredFacts,
): readonly Scenario[] {
  if (kind !== "log") return [];
  const kept = `the log keeps messages ${forDuration(retentionMs)}`;
  const how =
    maxRewindMs < retentionMs
      ? `the consumer is set back, by your limit ${showDuration(maxRewindMs)} at most; ${kept}`
      : `the consumer is set back to the beginning, or its offset is lost; ${kept}`;
  return [{ name: "rewind", broker, reachMs: Math.min(retentionMs, maxRewindMs), how }];
}

function redrive(broker: BrokerFacts, declared: DeclaredFacts, waitMs: number): readonly Scenario[] {
  const { name, retentionMs, deadLetter } = broker;
  if (deadLetter === undefined) return [];
  const beforeMs = deadLetter.startsAnew ? (redeliveryMs(broker, declared) ?? retentionMs) : 0;
  const thereMs = Math.min(deadLetter.retentionMs, declared.maxRedriveMs ?? Infinity);
  const after = beforeMs > 0 ? ` after ${showDuration(beforeMs)}` : "";
  const waits = waitMs > 0 ? `, and waits up to ${showDuration(waitMs)} again` : "";
  const how = `a message that was applied becomes a dead letter in ${deadLetter.name}${after}, is redriven after ${showDuration(thereMs)}${waits}`;
  return [{ name: "dead-letter redrive", broker: name, reachMs: beforeMs + thereMs + waitMs, how }];
}
