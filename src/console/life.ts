import { isRuledOut, type Explanation } from "../operate/explain.ts";
import type { AttemptRow } from "../store/explain/find-traces.ts";
import type { QuarantineRow } from "../store/quarantine/quarantine-row.ts";
import { html, type Html } from "./html.ts";
import { capital, short } from "./show.ts";
import { link, type Visit } from "./visit.ts";
import { outcomeText } from "../operate/show-history.ts";

/** Something that happened to a message. */
export interface Moment {
  readonly at: Date;
  readonly kind: "" | "good" | "wait" | "bad";
  readonly what: string;
  readonly more?: Html | string | undefined;
  /** How long nothing happened before, if that was long. */
  readonly gapMs?: number | undefined;
}

const longMs = 60_000;

/** Everything that happened to a message or an effect, in order, from its delivery to its effects. */
export function lifeOf(visit: Visit, one: Explanation): readonly Moment[] {
  const { ledger, requestedAt, waiting, attempts, quarantined, effects, history = [] } = one;
  const at = (time: Date | undefined, what: string, kind: Moment["kind"] = ""): readonly Moment[] =>
    time === undefined ? [] : [{ at: time, kind, what }];
  const ends = one.effectHistory ?? [];
  // Only the history is left of a request whose id was deleted.
  const earlier = ends.filter(({ handledAt }) => requestedAt === undefined || handledAt < requestedAt);
  const canceller = ends.findLast((row) => row.outcome === "cancelled" && !earlier.includes(row))?.endedBy;
  const resent = attempts.filter(({ outcome }) => outcome === "sent").slice(1);
  const moments = [
    ...earlier.flatMap((row) =>
      row.outcome === "sent"
        ? at(row.handledAt, "Delivered", "good")
        : at(row.handledAt, capital(outcomeText(row))),
    ),
    ...at(one.resend && waiting?.storedAt, "Queued to be sent again", "wait"),
    ...at(requestedAt, "Requested"),
    ...(requestedAt === undefined ? at(ledger?.storedAt ?? waiting?.storedAt, "Received and stored") : []),
    ...attempts.map((attempt) => ({
      ...attempted(attempt, canceller),
      ...(isRuledOut(one, attempt) && { what: "No clear answer, and later recorded as not arrived" }),
      ...(resent.includes(attempt) && { what: "Delivered again" }),
    })),
    ...quarantined.flatMap((row) => [failed(visit, row), ...decided(row)]),
    ...at(ledger?.processedAt, "Applied", "good"),
    ...history.flatMap(({ outcome, handledAt, route }) => {
      if (outcome === "ignored") return at(handledAt, `Ignored by ${route}`);
      return ledger?.processedAt === undefined ? at(handledAt, "Applied", "good") : [];
    }),
    ...effects.flatMap(({ destination, attempts: sent, requestedBy }) => {
      const what = requestedBy === "message" ? "Delivered" : "An effect of its transaction was delivered";
      return at(sent.find(({ outcome }) => outcome === "sent")?.at, `${what} to ${destination}`, "good");
    }),
  ];
  return moments
    .sort((a, b) => a.at.getTime() - b.at.getTime())
    .map((moment, index, all) => {
      const gapMs = index === 0 ? 0 : moment.at.getTime() - all[index - 1]!.at.getTime();
      return gapMs < longMs ? moment : { ...moment, gapMs };
    });
}

const outcomes = {
  failed: ["bad", "An attempt failed"],
  sent: ["good", "Delivered"],
  ambiguous: ["wait", "No clear answer, so it is sent again under the same id"],
  rejected: ["bad", "Refused"],
  expired: ["bad", "Too late to send it"],
} as const;

function attempted(
  { at, outcome, code, error, result, status }: AttemptRow,
  canceller: string | undefined,
): Moment {
  if (code === "cancelled")
    return { at, kind: "", what: canceller === undefined ? "Cancelled" : `Cancelled by ${canceller}` };
  if (code === "settled")
    return {
      at,
      kind: "good",
      what: "Recorded as delivered",
      more: result && html`<code>${short(result, 500)}</code>`,
    };
  if (code === "renewed") return { at, kind: "wait", what: "Expired, and was given a new lifetime" };
  const [kind, what] =
    code === "endpoint-gone" ? (["", "Discarded, because its endpoint is gone"] as const) : outcomes[outcome];
  const text = error || result || (status === undefined ? undefined : `Status ${status}`);
  return { at, kind, what, more: text && html`<code>${short(text, 500)}</code>` };
}

const failed = (visit: Visit, { id, error, lastFailedAt, givenUpBy }: QuarantineRow): Moment => ({
  at: lastFailedAt,
  kind: "bad",
  what: givenUpBy === undefined ? "Put aside until someone decides" : `${givenUpBy} gave up on it`,
  more: html`<a href="${link(visit, `entry/${id}`)}">Entry ${id}</a>: <code>${short(error, 500)}</code>`,
});

const decided = ({ status, decidedBy, decidedAt, why = "" }: QuarantineRow): readonly Moment[] =>
  decidedAt === undefined || status === "open"
    ? []
    : [{ at: decidedAt, kind: "", what: `${decidedBy} ${status} it`, more: `“${short(why, 500)}”` }];
