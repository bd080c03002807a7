import type { OptionNames } from "../options/known-options.ts";
import type { WebhookOptions } from "./http-options.ts";

/** The options that a route's `webhook` passes on to its receiver. */
export const webhookOptionNames: OptionNames<WebhookOptions> = {
  verify: true,
  principal: true,
  keepFailed: true,
  storeAfterMs: true,
  settledStatus: true,
  maxBodyBytes: true,
  bodyTimeoutMs: true,
  maxAnswerBytes: true,
  secretHeaders: true,
  as4: true,
};
