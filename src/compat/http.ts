import type { HttpReceiverOptions as CurrentOptions } from "../webhooks/http-options.ts";
import * as current from "../webhooks/receiver.ts";
import { refuseOption } from "../message/refuse-option.ts";
import { withFormat, type FormatChoice } from "./named-formats.ts";
import { adapt, callback, type OptionsOf } from "./old-options.ts";

const rules = {
  /** @deprecated */
  methods: (methods: readonly string[]): object =>
    Array.isArray(methods) && methods.length > 0 && methods.every((one) => typeof one === "string")
      ? { methods: methods.map((one) => one.toUpperCase()) }
      : refuseOption("methods must be a list of HTTP methods", methods),
  /** @deprecated */
  now: callback(),
};

/** The options of `httpReceiver`. */
export interface HttpReceiverOptions<Data = unknown, Db = unknown, Result = void>
  extends Omit<CurrentOptions<Data, Db, Result>, "identity">, OptionsOf<typeof rules> {
  /** How to find the id of a message: a format, or `"idempotency-key"` for requests to your own API. */
  readonly identity: FormatChoice | CurrentOptions["identity"];
}

/**
 * Receives messages by HTTP: webhooks, CloudEvents, AS4, or requests to your own API with an Idempotency-Key. The answer
 * tells the sender whether to send the message again. Throws `invalid-option`.
 */
export const httpReceiver = <Data, Db = unknown>(
  options: HttpReceiverOptions<Data, Db, unknown>,
): current.HttpReceiver =>
  current.httpReceiver(withFormat<CurrentOptions<Data, Db, unknown>>(adapt(options, rules)));
