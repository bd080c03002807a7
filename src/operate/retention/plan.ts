import { invalidOption } from "../../errors.ts";
import type { BrokerFacts } from "../../brokers/broker-facts.ts";
import { forDuration, maxDurationMs, showDuration } from "../../util/duration.ts";
import type { LedgerCost } from "../../store/retention/measure-ledger.ts";
import { scenariosOf, type DeclaredFacts, type Scenario } from "./scenarios.ts";
import {
  anObjectWith,
  anything,
  checkOptions,
  mustBe,
  required,
  type OptionRules,
  type Rule,
} from "../../util/options/option-rules.ts";

export interface RetentionFacts {
  /** Everything that the consumer reads from. */
  readonly brokers: readonly BrokerFacts[];
  /** What only you know, such as how long partners retry. */
  readonly declared?: DeclaredFacts | undefined;
  /** The size and the rate of ids, as `measureLedger` finds them. */
  readonly measured?: Pick<LedgerCost, "bytesPerRow" | "rowsPerDay"> | undefined;
  /** Added to the longest scenario, in milliseconds. Default 86,400,000 (a day). */
  readonly marginMs?: number | undefined;
}

/** How long ids must be kept, why, and what that costs. */
export interface RetentionPlan {
  /** The one with the longest reach first, and those that are not declared last. */
  readonly scenarios: readonly Scenario[];
  /** The scenario with the longest reach; `undefined` if none is known. */
  readonly decides: Scenario | undefined;
  /** How long to keep ids, in milliseconds: the longest reach and the margin. `Infinity`: forever. */
  readonly windowMs: number;
  /** What was added to the longest scenario, in milliseconds. */
  readonly marginMs: number;
  /** Scenarios that you did not declare. The window is only long enough if they cannot happen. */
  readonly undeclared: readonly Scenario[];
  /** What the ledger will hold once it has grown to the window; `undefined` if it was not measured. */
  readonly cost: { readonly rows: number; readonly bytes: number } | undefined;
  /** What can go wrong with these facts whatever the window is. */
  readonly warnings: readonly string[];
}

const dayMs = 86_400_000;

const aDuration: Rule = (value, field) => checkDuration(field, value as number, false);

const rules: OptionRules<RetentionFacts> = {
  brokers: required(mustBe("a list", Array.isArray)),
  declared: anObjectWith<DeclaredFacts>({
    longestOutageMs: aDuration,
    maxRewindMs: aDuration,
    maxRedriveMs: aDuration,
    producerRetryMs: aDuration,
    outboxReplayMs: aDuration,
    partnerRetryMs: aDuration,
    restoreMs: aDuration,
    producerRestoreMs: aDuration,
    plannedReplayMs: aDuration,
    requestToleranceMs: aDuration,
  }),
  measured: anything,
  marginMs: aDuration,
};

/**
 * Calculates the window from what can go wrong. Asks no one and reads no clock. Throws `invalid-option` for a wrong duration.
 *
 * @remarks
 * It takes the longest delay with which a duplicate can arrive, and adds your longest outage and a margin. With a delay of 8 days, an
 * outage of 2 days and the default margin, you need 11 days. It considers redeliveries, rewinds, redriven dead letters, senders'
 * retries, restores and replays. It also warns if the broker would lose messages during an outage or a restore.
 */
export function retentionPlan(facts: RetentionFacts): RetentionPlan {
  checkOptions("retentionPlan: ", facts, rules);
  checkFacts(facts);
  const { brokers, declared = {}, measured, marginMs = dayMs } = facts;
  const scenarios = scenariosOf(brokers, declared).toSorted(
    (a, b) => (b.reachMs ?? -1) - (a.reachMs ?? -1) || 0,
  );
  const decides = scenarios.find(({ reachMs }) => reachMs !== undefined);
  const windowMs = (decides?.reachMs ?? 0) + marginMs;
  const rows = (measured?.rowsPerDay ?? 0) * (windowMs / dayMs);
  return {
    scenarios,
    decides,
    windowMs,
    marginMs,
    undeclared: scenarios.filter(({ reachMs }) => reachMs === undefined),
    cost: measured && { rows, bytes: rows * measured.bytesPerRow },
    warnings: brokers.flatMap((broker) => warningsOf(broker, declared)),
  };
}

/** One sentence for each scenario that reaches beyond a window. */
export const windowFaults = ({ scenarios }: RetentionPlan, windowMs: number): readonly string[] =>
  scenarios
    .filter(({ reachMs }) => reachMs !== undefined && reachMs > windowMs)
    .map(
      ({ name, broker, reachMs, how }) =>
        `${name}${broker === undefined ? "" : ` of ${broker}`} reaches back ${showDuration(reachMs ?? 0)}: ${how}`,
    );

function warningsOf(
  { name, kind, retentionMs, deadLetter }: BrokerFacts,
  { maxRewindMs, restoreMs, longestOutageMs, maxRedriveMs }: DeclaredFacts,
): readonly string[] {
  const warnings: string[] = [];
  const kept = `${name} keeps messages ${forDuration(retentionMs)}`;
  if (kind === "log" && maxRewindMs !== undefined && maxRewindMs < retentionMs) {
    warnings.push(
      `${kept}, and your limit for a rewind is ${showDuration(maxRewindMs)}. If someone goes further back, ids may be deleted already.`,
    );
  }
  if (deadLetter !== undefined && maxRedriveMs !== undefined && maxRedriveMs < deadLetter.retentionMs) {
    warnings.push(
      `${deadLetter.name} keeps dead letters ${forDuration(deadLetter.retentionMs)}, and your limit for a redrive is ${showDuration(maxRedriveMs)}. If someone redrives older ones, ids may be deleted already.`,
    );
  }
  if (restoreMs !== undefined && retentionMs < restoreMs + (longestOutageMs ?? 0)) {
    warnings.push(
      kind === "log"
        ? `${kept}, but a restore goes back ${showDuration(restoreMs)}. Messages that were applied in between would be LOST. Keep them longer, or restore from newer backups.`
        : `After a restore, ${name} cannot deliver again what was acknowledged since the backup. Unless the producer sends it again, it is LOST.`,
    );
  }
  if (longestOutageMs !== undefined && retentionMs < longestOutageMs) {
    warnings.push(
      `${kept}, but an outage can take ${showDuration(longestOutageMs)}. Messages that are not handled by then would be LOST.`,
    );
  }
  return warnings;
}

function checkFacts({ brokers, measured }: RetentionFacts): void {
  for (const { name, retentionMs, redeliverAfterMs, deadLetter } of brokers) {
    checkDuration(`${name}.retentionMs`, retentionMs, true);
    checkDuration(`${name}.redeliverAfterMs`, redeliverAfterMs, true);
    checkDuration(`${name}.deadLetter.retentionMs`, deadLetter?.retentionMs, true);
  }
  for (const [field, value] of Object.entries<number>({ ...measured })) {
    if (Number.isFinite(value) && value >= 0) continue;
    throw invalidOption(`measured.${field} must be a number from 0; got ${String(value)}.`);
  }
}

function checkDuration(field: string, value: number | undefined, canBeInfinite: boolean): void {
  if (value === undefined || (canBeInfinite && value === Number.POSITIVE_INFINITY)) return;
  if (typeof value === "number" && value >= 0 && value <= maxDurationMs) return;
  throw invalidOption(
    `${field} must be milliseconds from 0 to ${maxDurationMs}${canBeInfinite ? ", or Infinity" : ""}; got ${String(value)}.`,
  );
}
