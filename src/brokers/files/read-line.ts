import { withOrigin } from "../../message/create-message.ts";
import { documentDeliveries, forCaptures } from "../../message/formats/captured.ts";
import { readCloudEvent } from "../../message/formats/cloudevents.ts";
import { toFormat, type FormatChoice } from "../../message/formats/formats.ts";
import { isRejected, type Received } from "../../message/message.ts";
import { rejectMessage } from "../../message/reject-message.ts";
import { createItemReader } from "../../message/formats/read-items.ts";
import type { Line } from "./line-splitter.ts";
import { withoutMasks } from "../../message/imported.ts";

export interface ReadLineOptions {
  /** Each line is a payload in this format, or a captured message with its headers, as `inbox identify` reads it. */
  readonly identity: FormatChoice;
  readonly tenant: string | undefined;
  /** The name for texts. */
  readonly fileName: string;
  readonly maxLineBytes: number;
}

/** Reads the messages in a line: usually one, but there may be several or none. */
export interface LineReader {
  read(line: Line): readonly Received[];
  /** Counts parts of lines that are not messages, by reason. */
  ignored(): Readonly<Record<string, number>>;
}

/** The header that tells where a rejected line is: file, position and length, such as `orders.ndjson:1024:77`. */
const positionHeader = "ndjson-position";

/** Makes a reader of lines. A line that cannot be read becomes a rejected message with its position. Throws `invalid-option`. */
export function createLineReader(options: ReadLineOptions): LineReader {
  const { identity, tenant, fileName, maxLineBytes } = options;
  const format = toFormat(identity);
  const items = createItemReader(forCaptures(format));
  const read = (bytes: Buffer): readonly Received[] =>
    // A shortcut for structured events, which takes half the time. In a captured message, the quotes would be escaped.
    (identity === "cloudevents" ? structuredEvent(bytes, tenant) : undefined) ??
    documentDeliveries(bytes, fileName, format).flatMap((delivery) => items.read({ ...delivery, tenant }));
  return {
    ignored: items.ignored,
    read(line) {
      const position = `${fileName}:${line.start}:${line.length}`;
      const all =
        line.tooLong === undefined
          ? read(line.bytes).map(withoutMasks)
          : [
              rejectMessage({
                code: "too-large",
                text:
                  `The line at ${position} has ${line.length} bytes, and the limit is ${maxLineBytes}. ` +
                  `Its first ${line.bytes.length} bytes are kept. SHA-256 of the whole line: ${line.tooLong}.`,
                bytes: line.bytes,
              }),
            ];
      const origin = { source: fileName, position: String(line.start) };
      return all.map((received) => {
        if (!isRejected(received)) return withOrigin(received, origin);
        const headers = { ...received.headers, [positionHeader]: position };
        return withOrigin({ ...received, headers }, origin);
      });
    },
  };
}

const openBrace = 0x7b;

function structuredEvent(bytes: Buffer, tenant: string | undefined): readonly Received[] | undefined {
  if (bytes[0] !== openBrace || !bytes.includes('"specversion"') || bytes.includes('"inboxparts"'))
    return undefined;
  const event = readCloudEvent(bytes, { tenant });
  // The line may hold several events.
  return isRejected(event) ? undefined : [event];
}
