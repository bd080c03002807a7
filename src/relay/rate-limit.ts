import { invalidOption } from "../errors.ts";
import { checkNames } from "../options/known-options.ts";
import { wholeNumber } from "../options/whole-number.ts";
import type { Rate } from "../store/effects/ration.ts";

/** How many effects all relays together may send to a destination. Each attempt counts. Give `max`, `maxPerTenant` or both. */
export interface RateLimit {
  /** The most effects in any period. Default: no limit. */
  readonly max?: number | undefined;
  /** The most effects of one tenant in any period. With many schemas, each schema has its own tenants. Default: no limit. */
  readonly maxPerTenant?: number | undefined;
  /** The period, in milliseconds: from a second to 31 days. Default 1,000. */
  readonly perMs?: number | undefined;
}

/** Checks a rate limit. Throws `invalid-option`. */
export function checkRateLimit(given: RateLimit): Rate {
  checkNames("rateLimit.", given, { max: true, maxPerTenant: true, perMs: true });
  const [max, maxPerTenant] = (["max", "maxPerTenant"] as const).map((name) =>
    given[name] === undefined
      ? undefined
      : wholeNumber(`rateLimit.${name}`, given[name], 1, 1, 1_000_000_000),
  );
  if (max === undefined && maxPerTenant === undefined)
    throw invalidOption("rateLimit needs max or maxPerTenant.");
  const perMs = wholeNumber("rateLimit.perMs", given.perMs, 1_000, 1_000, 31 * 86_400_000);
  return { max, maxPerTenant, perMs };
}
