import type { NatsPublished } from "../brokers/nats/jetstream.ts";
import type { NatsOptions as CurrentOptions } from "../brokers/nats/nats-options.ts";
import * as current from "../brokers/nats/source.ts";
import { withFormat, type WithNames } from "./named-formats.ts";
import { adapt, milliseconds, obsolete, random, whole, type OptionsOf } from "./old-options.ts";

const rules = {
  /** @deprecated */
  maxBatch: whole(1, 1_000_000, "mostInPull"),
  /** @deprecated */
  ackTimeoutMs: milliseconds("confirmTimeoutMs"),
  /** @deprecated */
  missingConsumerTimeoutMs: whole(0, 86_400_000, "missingConsumerMs"),
  /** @deprecated */
  now: obsolete<() => number>("the source uses performance.now"),
  /** @deprecated */
  random,
};

/** The options of `nats`. */
export type NatsOptions = WithNames<CurrentOptions> & OptionsOf<typeof rules>;

/** @deprecated Use `NatsPublished`. */
export type NatsPublishAnswer = NatsPublished;

/** Pulls messages from a consumer of a JetStream stream. Throws `invalid-option`. */
export const nats = (options: NatsOptions): current.NatsSource =>
  current.nats(withFormat<CurrentOptions>(adapt(options, rules)));
