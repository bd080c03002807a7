import { refuseInvisible } from "../message/check-name.ts";
import type { SourceIdentity } from "../message/formats/formats.ts";
import { aText, mustBe, required, type OptionRules, type Rule } from "../util/options/option-rules.ts";

/** The options that a route passes on to its source. */
export interface RouteOptions extends SourceIdentity {
  /** The tenant of all messages. It comes with `...route`. Default: none. */
  readonly tenant?: string | undefined;
}

export const aTenant: Rule = (value, field) => {
  aText(value, field);
  refuseInvisible(field, value);
};

export const routeRules: OptionRules<RouteOptions> = {
  identity: required(
    mustBe(
      "the route's format. Give the route a format, and pass it on with ...route",
      (value) => value !== undefined,
    ),
  ),
  tenant: aTenant,
};
