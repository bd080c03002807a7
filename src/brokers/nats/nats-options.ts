import { invalidOption } from "../../errors.ts";
import type { Format } from "../../message/formats/format.ts";
import { toFormat } from "../../message/formats/formats.ts";
import { aKeyOption, type KeyOption } from "../message-key.ts";
import {
  aFlag,
  anything,
  checkOptions,
  mustBe,
  required,
  type Rule,
} from "../../util/options/option-rules.ts";
import { routeRules, type RouteOptions } from "../source-rules.ts";
import type { NatsJetStream, NatsMessage } from "./jetstream.ts";

/** The options of `nats`. */
export interface NatsOptions extends RouteOptions {
  /** `jetstream(connection)` of `@nats-io/jetstream`. You close the connection yourself. */
  readonly jetstream: NatsJetStream;
  /** The name of the JetStream stream. */
  readonly stream: string;
  /** An existing durable pull consumer with explicit acknowledgement. The source does not create or change anything. */
  readonly consumer: string;
  /**
   * Messages with the same key are handled in order: `"subject"`, a header, or a function. Prefer the format's
   * `keyHeader` or `keyPath`, because replays and the test kit go by the format. Default: the key that the format finds.
   */
  readonly key?: KeyOption<"subject", NatsMessage> | undefined;
  /** Whether to read a consumer that may lose messages, such as one with a limit in `max_deliver`. Default false: the source refuses to start. */
  readonly allowDrops?: boolean | undefined;
}

/** The checked options. */
export type NatsSettings = NatsOptions & { readonly format: Format };

/** Checks the options. Throws `invalid-option`. */
export function natsSettings(options: NatsOptions): NatsSettings {
  checkOptions("nats: ", options, {
    ...routeRules,
    jetstream: anything,
    stream: required(aNatsName),
    consumer: required(aNatsName),
    key: aKeyOption("subject"),
    allowDrops: aFlag,
  });
  if (typeof (options.jetstream as Partial<NatsJetStream> | undefined)?.consumers?.get !== "function") {
    throw invalidOption("jetstream must be jetstream(connection) of @nats-io/jetstream.");
  }
  return { ...options, format: toFormat(options.identity) };
}

/** The rule for the name of a stream or a consumer. */
export const aNatsName: Rule = mustBe(
  "a name without spaces, dots, slashes and wildcards",
  (name) => typeof name === "string" && /^[^\s.*>/\\]+$/.test(name),
);
