import { invalidOption } from "../../errors.ts";
import { withoutCredentials } from "../url-credentials.ts";
import { showValue } from "../show-value.ts";

/** Throws `invalid-option` with the rule and the wrong value. */
export function refuseOption(rule: string, value: unknown): never {
  // The value may be a URL with a password.
  const shown = showValue(typeof value === "string" ? withoutCredentials(value) : value);
  throw invalidOption(`${rule}; got ${shown}.`);
}
