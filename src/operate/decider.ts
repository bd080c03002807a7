import { InboxError } from "../errors.ts";
import type { Decider } from "../store/quarantine/decision.ts";
import type { EntryDecider } from "../store/quarantine/unanswered.ts";
import { aFlag } from "../util/options/option-rules.ts";

/** Trims who decides and why. Throws `decision-needs` if one of them is missing. */
export const checkedDecider = ({ by, why }: Decider): Decider => ({
  by: required("by", by, "who decides"),
  why: required("why", why, "the reason"),
});

/** `checkedDecider`, with what the destination has said. */
export function checkedEntryDecider(decider: EntryDecider): EntryDecider {
  const { notArrived } = decider;
  if (notArrived !== undefined) aFlag(notArrived, "notArrived");
  return { ...checkedDecider(decider), notArrived };
}

function required(field: "by" | "why", value: unknown, what: string): string {
  const text = typeof value === "string" ? value.trim() : "";
  if (text === "") throw new InboxError("decision-needs", `A decision needs ${field}: ${what}.`);
  return text;
}
