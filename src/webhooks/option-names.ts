import type { OptionNames } from "../options/known-options.ts";
import type { HttpReceiverOptions } from "./http-options.ts";

/** The options of `httpReceiver`. A route's `webhook` has most of them. */
export const receiverOptionNames: OptionNames<HttpReceiverOptions> = {
  inbox: true,
  handler: true,
  identity: true,
  verify: true,
  principal: true,
  source: true,
  keepFailed: true,
  storeAfterMs: true,
  settledStatus: true,
  maxBodyBytes: true,
  bodyTimeoutMs: true,
  maxAnswerBytes: true,
  secretHeaders: true,
  as4: true,
};
