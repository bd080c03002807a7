// The rules of the options that a consumer and its routes pass on to an engine.
import { checkConsumer, checkName, refuseInvisible } from "../message/check-name.ts";
import { maxProducerBytes } from "../message/limits.ts";
import {
  aFlag,
  aFunction,
  anObjectWith,
  anyOf,
  anything,
  aWholeNumber,
  mustBe,
  type OptionRules,
  type Rule,
} from "../util/options/option-rules.ts";
import { retryRules } from "../queue/retry.ts";
import type { OutboxSettings } from "./handlers/handler-outbox.ts";
import type { InboxOptions } from "./options.ts";
import { aProtection } from "./protection.ts";

const dayMs = 86_400_000;

/** The rule of a consumer's name. */
export const aConsumerName: Rule = (name, field) => {
  checkConsumer(field, name);
  refuseInvisible(field, name);
};

/** The rule of the option `outbox`. */
export const anOutbox: Rule = anObjectWith<OutboxSettings>({
  producer(name, field) {
    refuseInvisible(field, name);
    checkName(field, name, maxProducerBytes);
  },
  headers: aFunction,
});

/** The options that an engine takes from its consumer. Those with `anything` are checked by the function that reads them. */
export const engineRules: OptionRules<Omit<InboxOptions, "store" | "consumer" | "payloadSchema">> = {
  formerConsumer: (name, field) => checkConsumer(field, name),
  handlerVersion: (version, field) => checkName(field, version, 128),
  orm: anything,
  around: mustBe("a function: (context, next) => next()", (value) => typeof value === "function"),
  protect: aProtection,
  keepResults: aFlag,
  fingerprint: anything,
  keepOrigin: aFlag,
  lanes: aWholeNumber(1, 256),
  transactions: anyOf("auto", "own", "shared"),
  maxBatch: aWholeNumber(1, 10_000),
  maxTransactionMs: aWholeNumber(1, 60_000),
  handlerTimeoutMs: aWholeNumber(1, dayMs),
  connectTimeoutMs: aWholeNumber(1, 600_000),
  retry: anObjectWith(retryRules),
  order: anyOf("park-key", "block", "skip"),
  maxCrashes: aWholeNumber(1, 1_000),
  isolation: anyOf("read committed", "repeatable read", "serializable"),
  classifyError: aFunction,
  outbox: anOutbox,
  retention: anything,
  idTime: anything,
  logger: anything,
  onProblem: aFunction,
};
