import type { StandardSchemaV1 } from "@standard-schema/spec";
import type { MessageInput, Received } from "../message/message.ts";

/** The parts of a message, with `json` in place of `payload`. */
export interface JsonMessageInput<Json = unknown> extends Omit<MessageInput, "payload"> {
  /**
   * The body as a value, which is written as JSON. Values that JSON cannot hold, such as a Map or NaN, are refused. If you have the
   * bytes that arrived, pass those as `payload`: parsing rounds large numbers.
   */
  readonly json: Json;
}

// `{ id, json }` is as like a `Message` as it is like a `JsonMessageInput`, and TypeScript then explains its error by the newer type.
// `Readonly` makes a new type, so the error names the missing `producer`, and not the method `json`.

/** A message that you pass to the inbox: its parts, or what `createMessage` or a source made. */
export type Given<Json = unknown> = MessageInput | Received | Readonly<JsonMessageInput<Json>>;

/** What the consumer's schema makes of a payload. `unknown` without a schema. The type of an event stays as it is. */
export type DataOf<Schema> = Schema extends StandardSchemaV1
  ? StandardSchemaV1.InferOutput<Schema>
  : Schema extends undefined
    ? unknown
    : Schema;
