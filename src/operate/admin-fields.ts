// The rules of what `Admin` takes. A misspelt part of a filter would match more than was meant.
import { InboxError, invalidOption } from "../errors.ts";
import {
  aFlag,
  anyOf,
  aText,
  aWholeNumber,
  mustBe,
  type OptionRules,
  type Rule,
} from "../util/options/option-rules.ts";
import type { QuarantineFilter } from "../store/quarantine/quarantine-filter.ts";
import type { WaitingFilter } from "../store/queue/list-waiting.ts";
import type { QueueFilter } from "../store/queue/queue-name.ts";

export const aDate: Rule = mustBe(
  "a valid Date",
  (value) => value instanceof Date && !Number.isNaN(value.getTime()),
);

const upTo =
  (least: number, most: number): Rule =>
  (value, field) => {
    if (value !== Infinity) aWholeNumber(least, most)(value, field);
  };

/** How long a search may take, in milliseconds, or `Infinity`. */
export const aSearchTime: Rule = upTo(0, 1e9);

export const queueFields: OptionRules<QueueFilter> = { consumer: aText, destination: aText };

/** A list cuts a limit that is too large. */
export const pageFields: Record<"after" | "limit", Rule> = {
  after: aText,
  limit: upTo(1, Number.MAX_SAFE_INTEGER),
};

/** For a decision about all that match. */
export const limitFields: Record<"atMost" | "dryRun", Rule> = {
  atMost: aWholeNumber(0, 1e12),
  dryRun: aFlag,
};

/** Returns how many may match. Throws `invalid-option` with the sentence `needed` if only a dry run could do without the limit. */
export function atMostIn(
  { atMost, dryRun }: { atMost?: number | undefined; dryRun?: boolean | undefined },
  needed: string,
): number {
  if (atMost === undefined && !dryRun) throw invalidOption(`${needed} A dry run counts them.`);
  return atMost ?? 1e12;
}

/** The error for more matches than `atMost`. `what` counts them, such as "3 effects". */
export const tooMany = (what: string, atMost: number, verb: string): InboxError =>
  new InboxError("count-changed", `${what} match, but atMost is ${atMost}. Nothing was ${verb}.`);

export const timeFields: Record<"since" | "until", Rule> = { since: aDate, until: aDate };

export const messageFields: Record<"tenant" | "producer" | "messageId" | "key" | "type", Rule> = {
  tenant: aText,
  producer: aText,
  messageId: aText,
  key: aText,
  type: aText,
};

const filterFields = { ...queueFields, ...messageFields, route: aText, code: aText };

export const waitingFields: OptionRules<WaitingFilter> = {
  ...filterFields,
  state: anyOf("ready", "scheduled", "behind"),
};

export const quarantineFields: OptionRules<QuarantineFilter> = {
  ...filterFields,
  ...timeFields,
  group: aText,
  text: aText,
  status: anyOf("open", "retried", "repaired", "discarded", "settled", "all"),
};
