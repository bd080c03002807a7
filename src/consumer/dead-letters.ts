import { invalidOption } from "../errors.ts";
import type { DeclaredRoute } from "../inbox/routing/declared-route.ts";
import { refuseOption } from "../util/options/refuse-option.ts";
import { showValue } from "../util/show-value.ts";
import { anyOf, anything, checkOptions, type Rule } from "../util/options/option-rules.ts";

/**
 * Where a route reports the messages that it puts into quarantine. A letter has the message's payload, type, tenant and
 * headers, but no key. `authorization`, `proxy-authorization`, `cookie`, `set-cookie`, `x-api-key`, and headers with `signature`
 * or `hmac` in their names are left out. A token in any other header is sent on. A letter also has
 * the headers `dead-letter-id`, `dead-letter-producer` and `dead-letter-key` (the message's own), `dead-letter-code`
 * (the cause), and `dead-letter-entry` (the number in quarantine). SQS takes only ten attributes, so a letter with more
 * headers goes to quarantine there. Give such a letter to a second route, which sends only what you need.
 *
 * @remarks
 * A message that is retried and fails again gets another entry and another letter. Replays, erasures, operators'
 * commands such as `--give-up`, and messages that are dead letters themselves send none.
 *
 * If a message has no `content-type` header, its letter goes over HTTP as `application/octet-stream`. So set that header
 * on messages that your own code passes to `process` or `accept`, even with `json`.
 */
export interface DeadLetters {
  /** One of the consumer's destinations. A letter has the message's payload, so it must fit the destination's `validate`, if there is one. */
  readonly destination: string;
  /** The codes of the entries that get a letter. Default: `handler-rejected`, `attempts-exhausted` and `crashed`. */
  readonly codes?: readonly (typeof allCodes)[number][] | undefined;
}

const usualCodes = ["handler-rejected", "attempts-exhausted", "crashed"] as const;
const allCodes = [...usualCodes, "invalid-payload", "payload-conflict", "effect-conflict", "late"] as const;

const someCodes: Rule = (codes, field) => {
  if (!Array.isArray(codes)) refuseOption(`${field} must be a list`, codes);
  for (const code of codes) anyOf(...allCodes)(code, `Each of ${field}`);
};

/** Reads a route's option `deadLetters`. With `destinations`, it checks the name too. Throws `invalid-option`. */
export function readDeadLetters(
  given: string | DeadLetters | undefined,
  destinations?: object,
): DeclaredRoute["deadLetters"] {
  if (given === undefined) return undefined;
  const options = typeof given === "string" ? { destination: given } : given;
  checkOptions<DeadLetters>("deadLetters.", options, { destination: anything, codes: someCodes });
  const { destination, codes = usualCodes } = options;
  if (destinations !== undefined && !Object.hasOwn(destinations, destination))
    throw invalidOption(
      `deadLetters must name one of the consumer's destinations, not ${showValue(destination)}.`,
    );
  return { destination, codes };
}
