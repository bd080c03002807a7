import { existsSync } from "node:fs";
import { basename } from "node:path";
import { foreignFormat, isSpread } from "../../brokers/files/input.ts";
import { createItemReader } from "../../message/formats/read-items.ts";
import { receiveMessage } from "../../message/create-message.ts";
import { decodeAll } from "../../message/formats/undecoded.ts";
import { isRejected, type MessageInput, type Received } from "../../message/message.ts";
import { beginningOf, chooseIdentity, deliveriesIn, type FileIdentity } from "./file-identity.ts";
import { rejectMessage } from "../../message/reject-message.ts";
import type { Format } from "../../message/formats/format.ts";
import { UsageError } from "../exit-codes.ts";
import { counted } from "../output/table.ts";
import { withoutMasks } from "../../message/imported.ts";
import { CommandInput } from "./read-input.ts";
import { jsonSyntaxError } from "../../message/json-syntax.ts";

const mostMessages = 200;
const mostErrors = 5;

/**
 * Reads messages as `inbox run` does. If the route has no format, it is guessed from the first lines. Throws a usage error that names
 * each line that is not a message.
 */
export async function readSamples(
  path: string,
  routeFormat: Format | undefined,
  say: (text: string) => void,
): Promise<readonly MessageInput[]> {
  if (!existsSync(path)) throw new UsageError(`There is no file ${path}.`);
  const bytes = await new CommandInput(path).whole();
  const channel = basename(path);
  const options = routeFormat ? { routeFormat } : { usualProducer: "sample" };
  const identity = chooseIdentity(channel, beginningOf(bytes), options, say);
  if (typeof identity === "string" && (isSpread(bytes) || foreignFormat(bytes)))
    throw new UsageError(identity);
  const received =
    typeof identity === "string"
      ? payloadsIn(bytes)
      : await Promise.all(messagesIn(bytes, channel, identity).map(decodeAll));
  const unit = typeof identity === "string" ? "line" : "message";
  const faults = received.flatMap((all, at) => faultsOf(all, `${channel}, ${unit} ${at + 1}`));
  if (faults.length > 0) throw new UsageError(faults.slice(0, mostErrors).join("\n"));
  const messages = received.flat().flatMap((one) => (isRejected(one) ? [] : [one]));
  if (messages.length < 2 || messages.length > mostMessages) {
    throw new UsageError(
      `${channel} has ${counted(messages.length, "message", "messages")}. A certification needs 2 to ${mostMessages}, best about the same rows.`,
    );
  }
  return messages.map(({ tenant, producer, id, key, type, time, headers, bytes: payload }) => ({
    tenant,
    producer,
    id,
    key,
    type,
    time,
    headers,
    payload,
  }));
}

function messagesIn(
  bytes: Buffer,
  channel: string,
  identity: FileIdentity,
): readonly (readonly Received[])[] {
  const reader = createItemReader(identity.format);
  return deliveriesIn(bytes, channel, identity).map((delivery) => reader.read(delivery).map(withoutMasks));
}

/** Lines without ids that the inbox knows: each is a payload, and its number is as good as an id here. */
const payloadsIn = (bytes: Buffer): readonly (readonly Received[])[] =>
  bytes
    .toString()
    .replace(/^\ufeff/, "")
    .split(/\r?\n/)
    .map((payload, at) => {
      if (payload.trim() === "") return [];
      if (jsonSyntaxError(payload) === undefined)
        return [receiveMessage({ producer: "sample", id: `line-${at + 1}`, payload })];
      return [rejectMessage({ code: "malformed", text: "it is not JSON.", bytes: null })];
    });

const faultsOf = (all: readonly Received[], where: string): readonly string[] =>
  all.flatMap((one) => (isRejected(one) ? [`${where} is not a message: ${one.rejected.text}`] : []));
