import * as edi from "../edi.ts";
import { ignored, type Format } from "../message/formats/format.ts";
import { documentFormatNames, type DocumentFormatName } from "../message/formats/formats.ts";
import * as current from "../message/formats/public.ts";
import { refuseOption } from "../message/refuse-option.ts";

/** @deprecated Heartbeats are recognized by Debezium's default prefix. */
export interface HeartbeatOption {
  /** @deprecated How the names of heartbeat topics begin. */
  readonly heartbeatPrefix?: string | undefined;
}

/** The options of `debeziumOutbox`. */
export interface DebeziumOutboxOptions extends current.DebeziumOutboxOptions, HeartbeatOption {}

/** The options of each format, by its name. */
export type FormatOptions = Omit<current.FormatOptions, "debezium-change" | "debezium-outbox"> & {
  readonly "debezium-change": HeartbeatOption & current.PartOptions;
  readonly "debezium-outbox": DebeziumOutboxOptions;
  readonly as4: edi.As4Options;
  readonly edifact: edi.EdifactOptions;
  readonly x12: edi.X12Options;
};

/** The name of a format. */
export type FormatName = keyof FormatOptions;

/** The option `identity`: a format, or the name of one that needs no options. */
export type FormatChoice = current.FormatChoice | DocumentFormatName;

/** Options whose `identity` may also be the name of a format of documents, or `More`. */
export type WithNames<Options, More = never> = {
  readonly [Name in keyof Options]: Name extends "identity"
    ? [Options[Name]] extends [undefined]
      ? undefined
      : Options[Name] | DocumentFormatName | More
    : Options[Name];
};

/** Changes of rows from Debezium. The producer is the table that has changed, and the key is the Kafka key. */
export const debeziumChange = ({
  heartbeatPrefix,
  ...options
}: FormatOptions["debezium-change"] = {}): Format =>
  withoutHeartbeats(current.debeziumChange(options), heartbeatPrefix);

/** Events from Debezium's outbox event router, with the id of the outbox row in a header. */
export const debeziumOutbox = ({ heartbeatPrefix, ...options }: DebeziumOutboxOptions = {}): Format =>
  withoutHeartbeats(current.debeziumOutbox(options), heartbeatPrefix);

function withoutHeartbeats(format: Format, prefix: string | undefined): Format {
  if (prefix === undefined) return format;
  if (typeof prefix !== "string" || prefix === "") refuseOption("heartbeatPrefix must be a text", prefix);
  return {
    ...format,
    read: (delivery, most) =>
      delivery.channel?.startsWith(prefix) ? ignored("a Debezium heartbeat") : format.read(delivery, most),
  };
}

const ofDocuments = { as4: edi.as4, edifact: edi.edifact, x12: edi.x12 };
const isDocument = (name: unknown): name is DocumentFormatName =>
  (documentFormatNames as readonly unknown[]).includes(name);

/** Creates the format with this name. Throws `invalid-option`. */
export function byName<Name extends FormatName>(name: Name, options?: FormatOptions[Name]): Format {
  if (isDocument(name)) return ofDocuments[name](options);
  if (name === "debezium-change") return debeziumChange(options);
  if (name === "debezium-outbox") return debeziumOutbox(options);
  return current.byName(name as current.FormatName, options as never);
}

/** Returns the chosen format. Throws `invalid-option`. */
export const toFormat = (choice: FormatChoice): Format =>
  current.toFormat(isDocument(choice) ? byName(choice) : choice);

/** Replaces the name of a format of documents by the format. */
export function withFormat<Options>(options: WithNames<NoInfer<Options>>): Options {
  const { identity } = Object(options) as { identity?: unknown };
  return (isDocument(identity) ? { ...options, identity: byName(identity) } : options) as Options;
}
