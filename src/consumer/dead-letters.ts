import { invalidOption } from "../errors.ts";
import type { DeclaredRoute } from "../inbox/routing/declared-route.ts";
import { behindDecoder } from "../message/formats/decoded.ts";
import type { Format } from "../message/formats/format.ts";
import { refuseOption } from "../util/options/refuse-option.ts";
import { showValue } from "../util/show-value.ts";
import { aListOfTexts, anyOf, anything, checkOptions, type Rule } from "../util/options/option-rules.ts";

/**
 * Where a route reports the messages that it puts into quarantine. A letter has the message's payload, type and tenant, but no key.
 * Its headers are the content type, the message's trace headers, `dead-letter-code` (the cause) and `dead-letter-entry` (the number in
 * quarantine). `dead-letter-id`, `dead-letter-producer` and `dead-letter-key` have the message's own values, if those can be read.
 *
 * @remarks
 * A message that is retried and fails again gets another entry and another letter. So does each delivery of a message without an id.
 * Replays, erasures, operators' commands such as `--give-up`, and messages that are dead letters themselves send none.
 */
export interface DeadLetters {
  /** One of the consumer's destinations. A letter that does not fit its limits or its `validate` goes to quarantine too. */
  readonly destination: string;
  /**
   * The codes of the entries that get a letter. Default: `handler-rejected`, `attempts-exhausted`, `crashed`, `invalid-payload`, `malformed`,
   * `no-identity`, `invalid-identity`, `identity-too-long`, `too-large` and `unsafe-xml`.
   */
  readonly codes?: readonly (typeof allCodes)[number][] | undefined;
  /** More of the message's headers to send on, by name in any case. They travel even if `redactHeaders` lists them. Default: none. */
  readonly headers?: readonly string[] | undefined;
}

const badIds = ["no-identity", "invalid-identity", "identity-too-long"] as const;
const badBodies = ["invalid-payload", "malformed", "too-large", "unsafe-xml"] as const;
const usualCodes = ["handler-rejected", "attempts-exhausted", "crashed", ...badIds, ...badBodies] as const;
const allCodes = [...usualCodes, "payload-conflict", "effect-conflict", "late", "wrong-mode"] as const;

const someCodes: Rule = (codes, field) => {
  if (!Array.isArray(codes)) refuseOption(`${field} must be a list`, codes);
  for (const code of codes) anyOf(...allCodes)(code, `Each of ${field}`);
};
const rules = { destination: anything, codes: someCodes, headers: aListOfTexts };

/** Reads a route's option `deadLetters`. With `destinations`, it checks the name too. Throws `invalid-option`. */
export function readDeadLetters(
  given: string | DeadLetters | undefined,
  destinations?: object,
  format?: Format,
): DeclaredRoute["deadLetters"] {
  if (given === undefined) return undefined;
  const options = typeof given === "string" ? { destination: given } : given;
  checkOptions<DeadLetters>("deadLetters.", options, rules);
  const { destination, codes = usualCodes, headers = [] } = options;
  if (destinations !== undefined && !Object.hasOwn(destinations, destination))
    throw invalidOption(
      `deadLetters must name one of the consumer's destinations, not ${showValue(destination)}.`,
    );
  const decodes = format !== undefined && behindDecoder(format) !== format;
  return { destination, codes, headers: headers.map((name) => name.toLowerCase()), decodes };
}
