import { showValue } from "../../util/show-value.ts";
import {
  errorPlaceOf,
  isDerivedEffectId,
  isOnlyIgnored,
  isRuledOut,
  resendTexts,
  waitsOnlyForPause,
  type Explanation,
  type MessageState,
} from "../../operate/explain.ts";
import type { AttemptRow } from "../../store/explain/find-traces.ts";
import type { QuarantineRow } from "../../store/quarantine/quarantine-row.ts";
import {
  outcomeText,
  unreadableTexts,
  type AnyOutcome,
  type ShownHistory,
  type ShownOpened,
} from "../../operate/show-history.ts";
import { shownKeys } from "../../operate/idempotency-keys.ts";
import { bodyLine } from "./body-output.ts";
import { cell, factLines, type Value } from "./table.ts";
import { printedCommand } from "../../message/printed-command.ts";
import type { Advise } from "./with-module.ts";
import type { EffectCause } from "../../operate/effect-causes.ts";
import { pauseEnd, type HoldingPause } from "../../operate/holding-pauses.ts";
import { effectName, labelsOf } from "../../operate/effect-name.ts";
import { isPastLifetime } from "../../operate/past-lifetime.ts";

const states: Readonly<Record<MessageState, string>> = {
  applied: "applied: the handler's changes are committed",
  superseded: "superseded: a newer version was applied while it waited, or its timer was changed",
  sent: "sent: the destination confirmed it",
  ready: "ready: it can be processed now",
  scheduled: "scheduled: it is tried again later",
  behind: "behind: it waits for an earlier message with the same key",
  quarantined: "quarantined: it needs a decision",
  discarded: "discarded: it will not be processed",
  failed: "failed: it is not stored, so the broker delivers it again",
  expired: "expired: it was not sent in time",
  cancelled: "cancelled: it has not arrived, and will not be sent",
  ambiguous:
    "ambiguous: it has expired or was cancelled, but an attempt may have arrived, so ask the destination",
  unknown: "unknown",
};

/** An explanation for people. */
export function explanationLines(
  one: Explanation,
  advise: Advise = printedCommand.bind(undefined, "inbox"),
): readonly string[] {
  const { ledger, waiting, content, pauses = [], causedBy = [] } = one;
  return factLines([
    ["id", one.id],
    ["consumer", one.consumer],
    ["route", one.route],
    ["destination", one.destination],
    ["tenant", one.tenant],
    ...shownKeys(one.idempotencyKeys),
    ["producer", one.producer],
    [
      "state",
      isOnlyIgnored(one)
        ? "ignored: no handler took it, or its handler returned ignored(…), so another copy can still be applied"
        : stateLine(one),
    ],
    ["ignored copy", one.ignoredAt],
    ...pauses.map((pause) => ["waits for", pauseLine(pause)] as const),
    ["waits for", waitsOnlyForPause(one) ? undefined : waitLine(one, advise)],
    ["next attempt", one.waitsFor === "schedule" ? waiting?.dueAt : undefined],
    ["key", (waiting ?? content)?.key],
    ["type", content?.type],
    ...causedBy.map((cause) => causeFact(cause, advise)),
    ["origin", ledger?.origin ?? content?.body?.origin],
    ["stored", ledger?.storedAt ?? waiting?.storedAt],
    ["requested", one.requestedAt],
    [one.state === "superseded" ? "superseded" : "applied", ledger?.processedAt],
    ["handler version", ledger?.handlerVersion || undefined],
    ["log", one.log && `${one.log.log}, applied up to ${one.log.applied ?? "nothing"}`],
    ...one.attempts.slice(-10).map((attempt) => ["attempt", attemptLine(one, attempt)] as const),
    ...one.suspectedBy.map(
      ({ workerId, running }) =>
        ["run by", `worker ${workerId}, which ${running ? "is running" : "died"}`] as const,
    ),
    ...one.quarantined.map((row) => ["quarantine", quarantineLine(row)] as const),
    ["last error", lastError(one)],
    ["thrown at", errorPlaceOf(one)],
    ...one.effects.map(
      (effect) =>
        [
          effect.requestedBy === "message" ? "effect" : "effect of its transaction",
          effectLine(effect, advise),
        ] as const,
    ),
    ...(content === undefined ? [] : bodyFacts(content)),
    ...[...(one.history ?? []), ...(one.effectHistory ?? [])].flatMap(historyFacts),
  ]);
}

type Fact = readonly [string, Value];

function stateLine({ state, pauses, resend, waiting }: Explanation): string {
  if (resend !== undefined) return `sent, and ${resendTexts[resend]}`;
  if (isPastLifetime(waiting)) return `${state}, but its lifetime has ended, so no relay will send it`;
  return pauses === undefined || state === "failed"
    ? states[state]
    : `${state}: it waits for the end of a pause`;
}

const pauseLine = (pause: HoldingPause): string =>
  `${pauseEnd(pause)} in the schema ${pause.schema}, by ${short(pause.by)}: ${short(pause.why)}`;

/** A failure that does not count is not among the attempts. */
const lastError = ({ waiting, attempts }: Explanation): string | undefined =>
  waiting?.error === undefined || waiting.error === attempts.at(-1)?.error ? undefined : short(waiting.error);

const causeFact = ({ requestedBy, id, consumer, producer, tenant }: EffectCause, advise: Advise): Fact => [
  requestedBy === "message" ? "caused by" : "in transaction with",
  `${showValue(id, 200)}: ${advise("explain", { "--": id, consumer, producer, tenant: tenant || undefined })}`,
];

const bodyFacts = ({ body, unreadable }: ShownOpened): readonly Fact[] => [
  ["topic", body?.topic],
  ...Object.entries(body?.headers ?? {}).map(([name, value]) => [`header ${name}`, value] as const),
  ["payload", body === undefined ? unreadableTexts[unreadable!] : bodyLine(body.payload, "--json")],
];

const historyFacts = (row: ShownHistory<AnyOutcome>): readonly Fact[] => [
  [
    "history",
    row.destination !== undefined
      ? `${row.handledAt.toISOString()} ${outcomeText(row)}`
      : `${row.handledAt.toISOString()} ${row.outcome} by the route ${row.route}, handler version ${row.handlerVersion}`,
  ],
  ["  key", row.key],
  ["  type", row.type],
  ["  time", row.time],
  ["  origin", row.body?.origin],
  ...bodyFacts(row).map(([name, value]) => [`  ${name}`, value] as const),
];

const short = (text: string): string => cell(text, 200);

function attemptLine(one: Explanation, attempt: AttemptRow): string {
  const { at, code, error, status, tookMs } = attempt;
  const outcome = isRuledOut(one, attempt) ? "ambiguous until an operator answered" : attempt.outcome;
  if (code === "cancelled") return `${at.toISOString()} cancelled`;
  if (code === "settled") return `${at.toISOString()} sent, as an operator has recorded`;
  if (code === "renewed") return `${at.toISOString()} expired, and was given a new lifetime`;
  const facts = [code, status && `status ${status}`, tookMs && `${tookMs} ms`, error && short(error)];
  return `${at.toISOString()} ${[outcome, ...facts.filter(Boolean)].join(", ")}`;
}

function quarantineLine(row: QuarantineRow): string {
  const { id, status, route, code, error, decision, decidedBy = "", why = "" } = row;
  const end = decision === undefined ? short(error) : `${decision} by ${short(decidedBy)}: ${short(why)}`;
  return `entry ${id}${route === undefined ? "" : ` of the route ${route}`}, ${status}, ${code}: ${end}`;
}

function effectLine(effect: Explanation, advise: Advise): string {
  const { id, destination, openEntries } = effect;
  const [entry] = openEntries;
  const labels = labelsOf(effect);
  const name =
    isDerivedEffectId(id) && (labels.type ?? labels.key) ? `${short(effectName(id, labels))}, ` : "";
  const line = `${name}${showValue(id, 200)} to ${showValue(destination)}: ${stateLine(effect)}`;
  return entry === undefined ? line : `${line}: ${advise("quarantine show", { "--": entry })}`;
}

function waitLine({ waitsFor, waiting, destination }: Explanation, advise: Advise): string | undefined {
  if (waitsFor === undefined || waiting === undefined) return undefined;
  const { headId, headEntry, workerId, leasedUntil, running, slot } = waiting;
  const head = headId === undefined ? "an earlier message" : showValue(headId, 200);
  switch (waitsFor) {
    case "worker":
      if (running) return "a worker to take it";
      return destination === undefined
        ? "a worker: no process of this consumer is running"
        : "a relay: none sends to this destination";
    case "slot":
      return `worker ${workerId}, which leases slot ${slot} until ${leasedUntil?.toISOString()}`;
    case "schedule":
      return "the time of its next attempt";
    case "rate-limit":
      return "the rate limit of its tenant";
    case "key":
      return `${head}, which has the same key`;
    case "decision":
      return `a decision about ${head}, which has the same key: ${advise("quarantine show", { "--": headEntry })}`;
  }
}
