import { invalidOption } from "../errors.ts";
import { aWholeNumber, checkOptions, type OptionRules, type Rule } from "../util/options/option-rules.ts";

/**
 * How many effects all relays together may send to a destination. Each attempt counts. Give `max`, `maxPerTenant` or
 * both. A batch of 10 effects counts as 10.
 *
 * @remarks
 * The relays keep the count in PostgreSQL. While other effects wait, retries get no more than about half of the
 * requests. If a tenant reaches `maxPerTenant`, its effects show as `scheduled`, and other tenants continue. Effects
 * without a tenant count as one tenant. With many schemas, `max` limits all schemas together.
 *
 * A limit can hold effects for longer than you expect:
 * - `runDue` waits at the limit only for about a second. The next call continues.
 * - When a tenant with a large backlog reaches its limit, the relays postpone its effects, 2,000 at a time. An effect of
 *   another tenant can wait for a few of those steps. If the waiting effects have keys, that wait can grow with the
 *   backlog.
 * - Handlers that request many effects in one transaction store them in bulk, and relays unpack them in order. If such
 *   effects have piled up, for example while no relay ran, later effects of all tenants wait until the pile is unpacked.
 * - If a tenant's oldest 1,000 effects all keep failing, or wait behind a failing effect, their retries take the whole
 *   of `maxPerTenant`. With a very low `max`, they can hold up other keys too. Fix the cause, or cancel the failing
 *   effects.
 * - If you remove `maxPerTenant`, an effect can wait as long again as it has already waited, and a new effect for a
 *   minute. So first raise the limit, and remove it later.
 */
export interface RateLimit {
  /** The most effects in any period. Default: no limit. */
  readonly max?: number | undefined;
  /** The most effects of one tenant in any period. With many schemas, each schema has its own tenants. Default: no limit. */
  readonly maxPerTenant?: number | undefined;
  /** The period, in milliseconds: from a second to 31 days. Default 1,000. */
  readonly perMs?: number | undefined;
}

const rateLimitRules: OptionRules<RateLimit> = {
  max: aWholeNumber(1, 1_000_000_000),
  maxPerTenant: aWholeNumber(1, 1_000_000_000),
  perMs: aWholeNumber(1_000, 31 * 86_400_000),
};

/** The rule of the option `rateLimit`. */
export const aRateLimit: Rule = (value, field) => {
  const limit = value as RateLimit;
  checkOptions(`${field}.`, limit, rateLimitRules);
  if ((limit.max ?? limit.maxPerTenant) === undefined)
    throw invalidOption(`${field} needs max or maxPerTenant.`);
};
