import { invalidOption } from "../errors.ts";
import { loginHeaders, type KeptParts, type KeptUrl } from "../message/request-parts.ts";
import { schemes } from "../message/senders/older-names.ts";
import {
  aFlag,
  aFunction,
  aListOfTexts,
  anObjectWith,
  anyOf,
  anything,
  aText,
  aWholeNumber,
  checkOptions,
  mustBe,
  required,
  type OptionRules,
  type Rule,
} from "../util/options/option-rules.ts";
import type { As4Answers, WebhookOptions } from "./http-options.ts";
import type { SchemeOptions } from "./verify/verify.ts";

const dayMs = 86_400_000;

/** The rule of `toleranceMs`, for a scheme and for a sender. */
export const aTolerance: Rule = mustBe(
  "a number of milliseconds, 0 or more",
  (value) => Number.isFinite(value) && (value as number) >= 0,
);

const schemeRules: OptionRules<SchemeOptions> = {
  scheme: required(anyOf(...Object.keys(schemes))),
  // It may be missing until the route starts.
  secret: anything,
  toleranceMs: aTolerance,
};

function checkVerify(value: unknown, field: string): void {
  if (value === false || typeof value === "function") return;
  // The value is not shown, because it may be the secret.
  if (typeof value !== "object" || value === null || Array.isArray(value))
    throw invalidOption(`${field} must be { scheme, secret }, a function, or false.`);
  checkOptions(`${field}.`, value as SchemeOptions, schemeRules);
}

function checkKeptHeaders(names: unknown, field: string): void {
  aListOfTexts(names, field);
  const login = (names as readonly string[]).find((name) => loginHeaders.includes(name.toLowerCase()));
  if (login !== undefined)
    throw invalidOption(
      `${field} cannot have ${login}, which is never stored. Read it in verify or principal.`,
    );
}

/** The rules of the options that name parts of a request. */
export const keptPartsRules: OptionRules<KeptParts> = {
  keepHeaders: checkKeptHeaders,
  keepUrl: anObjectWith<KeptUrl>({ path: required(aFlag), query: required(aListOfTexts) }),
};

/** The rules of the options that a route's `webhook` passes on to its receiver. */
export const webhookRules: OptionRules<WebhookOptions> = {
  verify: Object.assign(checkVerify, { rules: schemeRules }),
  principal: aFunction,
  keepFailed: aFlag,
  ignoredStatus: mustBe(
    "a status from 200 to 299, or from 400 to 499",
    (status) => Number.isInteger(status) && [2, 4].includes(Math.floor((status as number) / 100)),
  ),
  redirectsCommit: aFlag,
  storeAfterMs: aWholeNumber(1, dayMs),
  settledStatus: aWholeNumber(200, 299),
  maxBodyBytes: aWholeNumber(1, 1_073_741_824),
  bodyTimeoutMs: aWholeNumber(1, dayMs),
  maxAnswerBytes: aWholeNumber(0, 67_108_864),
  ...keptPartsRules,
  as4: anObjectWith<As4Answers>({ domain: aText, sign: aFunction }),
};
