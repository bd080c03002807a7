import { invalidOption } from "../../errors.ts";
import type { Format } from "../../message/formats/format.ts";
import { sourceFormat, type SourceIdentity } from "../../message/formats/formats.ts";
import { refuseOption } from "../../message/refuse-option.ts";
import { checkKeyOption, type KeyOption } from "../message-key.ts";
import type { NatsJetStream, NatsMessage } from "./jetstream.ts";

/** With `producer`, the id of a message is its header `Nats-Msg-Id`. Any other way to find the id is an `identity`. */
export type NatsOptions = SourceIdentity & {
  /** `jetstream(connection)` of `@nats-io/jetstream`. You close the connection yourself. */
  readonly jetstream: NatsJetStream;
  /** The name of the JetStream stream. */
  readonly stream: string;
  /** An existing durable pull consumer with explicit acknowledgement. The source does not create or change anything. */
  readonly consumer: string;
  /** The tenant of all messages. Default: none. */
  readonly tenant?: string | undefined;
  /**
   * Messages with the same key are handled in order: `"subject"`, a header, or a function. Prefer the format's
   * `keyHeader` or `keyPath`, because replays and the test kit go by the format. Default: the key that the format finds.
   */
  readonly key?: KeyOption<"subject", NatsMessage> | undefined;
};

/** The checked options. */
export type NatsSettings = NatsOptions & { readonly format: Format };

/** Checks the options. Throws `invalid-option`. */
export function natsSettings(options: NatsOptions): NatsSettings {
  const { jetstream, stream, consumer, tenant, key } = options;
  if (typeof (jetstream as Partial<NatsJetStream> | undefined)?.consumers?.get !== "function") {
    throw invalidOption("jetstream must be jetstream(connection) of @nats-io/jetstream.");
  }
  checkName("stream", stream);
  checkName("consumer", consumer);
  checkKeyOption(key, "subject");
  return { ...options, jetstream, stream, consumer, tenant, key, format: sourceFormat("nats", options) };
}

/** Throws `invalid-option` unless this can be the name of a stream or consumer. */
export function checkName(field: string, name: unknown): void {
  if (typeof name === "string" && /^[^\s.*>/\\]+$/.test(name)) return;
  refuseOption(`${field} must be a name without spaces, dots, slashes and wildcards`, name);
}
