import {
  capturedDeliveries,
  documentDeliveries,
  documentsIn,
  forCaptures,
  isOwnDelivery,
  overLimit,
} from "../../message/formats/captured.ts";
import type { RawDelivery } from "../../message/formats/format.ts";
import { formatByName } from "../../message/formats/formats.ts";
import { viewText } from "../../message/formats/own-output.ts";
import { guessFormat } from "../../message/formats/guess.ts";
import { foreignFormat, isSpread, openFile } from "../../brokers/files/input.ts";
import { createLineSplitter, type Line } from "../../brokers/files/line-splitter.ts";
import {
  givenFormat,
  ignoredFlags,
  isDocumentFormat,
  makeFormat,
  type IdentityOptions,
  type NamedFormat,
} from "../flags/identity-options.ts";
import { jsonSyntaxError } from "../../message/json-syntax.ts";
import { withoutByteOrderMark } from "../../message/utf8.ts";
import { maxDocumentBytes, tooLarge, type CommandInput } from "./read-input.ts";

/** How the messages of a file are found and named. `inbox identify` shows what `inbox run` does with it. */
export interface FileIdentity extends NamedFormat {
  /** Whether the file is one document; otherwise each line is one. */
  readonly whole: boolean;
  /** By what the format was guessed; `undefined` if the options name it. */
  readonly guessed?: string;
}

const beginningBytes = 1024 * 1024;
const guessedLines = 20;
const lineFeed = 0x0a;

/** Whether the first bytes hold no whole line that means something. */
const needsMore = (beginning: Uint8Array): boolean => isSpread(beginning) || !beginning.includes(lineFeed);

/** What `chooseIdentity` needs of a file: its first lines, or all of it if it is one document. */
export function beginningOf(file: Uint8Array): Uint8Array {
  const beginning = file.subarray(0, beginningBytes);
  return needsMore(beginning) ? file : beginning;
}

/** The same for a file that `inbox identify` reads. Throws a usage error for a document over the limit. */
export async function beginningOfInput(input: CommandInput, maxBytes: number): Promise<Uint8Array> {
  const beginning = await input.beginning(beginningBytes);
  return needsMore(beginning) ? input.whole(maxBytes) : beginning;
}

/** The same, without reading the rest of the file. Throws `source-failed` if it cannot be read. */
export async function beginningOfFile(
  path: string,
  maxBytes: number = maxDocumentBytes,
): Promise<Uint8Array> {
  const input = await openFile(path);
  try {
    const beginning = await input.read(0, beginningBytes);
    if (!needsMore(beginning) || !looksLikeJson(beginning)) return beginning;
    const size = await input.size();
    return size <= maxBytes ? await input.read(0, size) : beginning;
  } finally {
    await input.close();
  }
}

const looksLikeJson = (beginning: Uint8Array): boolean =>
  /^\s*[[{]/.test(Buffer.from(beginning.subarray(0, 4096)).toString());

/** Why a text is neither a JSON document nor several of them. */
const syntaxErrorIn = (text: string): string | undefined =>
  documentsIn(withoutByteOrderMark(text)) === undefined ? jsonSyntaxError(text) : undefined;

/** Says what a file seems to be whose format cannot be guessed. */
function describeUnknown(file: string, beginning: Uint8Array, first: string): string {
  const error = looksLikeJson(beginning) ? syntaxErrorIn(first) : undefined;
  if (error !== undefined) return `${file} is not valid JSON: ${error}.`;
  if (/^\s*(?:```|#|\/[/*])/.test(first))
    return `${file} begins with a comment or a code fence, which JSON does not allow. Remove it.`;
  if (/\.[ct]sv$/i.test(file)) return `${file} is a table. Convert it to one JSON object on each line.`;
  const array = /^\s*\[/.test(first)
    ? " If this array has over 10,000 items, put each on a line: jq -c '.[]' FILE"
    : "";
  return `${file} does not begin with messages of a known format. Say where their id is: --identity, --id-path or --id-header.${array}`;
}

/**
 * Chooses how the messages of a file are named: as the options say, or else by what its first lines look like. It passes
 * its guess to `say`. Returns a sentence for people if it does not know the format. Throws a usage error for options that
 * do not fit together.
 */
export function chooseIdentity(
  file: string,
  beginning: Uint8Array,
  options: IdentityOptions,
  say: (text: string) => void,
): FileIdentity | string {
  const spread = isSpread(beginning);
  const given = givenFormat(options);
  const foreign = foreignFormat(beginning);
  // AS4 may be UTF-16, and a decoder may read anything.
  if (foreign !== undefined && !(given && (isDocumentFormat(given.name) || options.decode)))
    return `${file} holds no lines of UTF-8: ${foreign}`;
  const text = Buffer.from(beginning).toString();
  const parts = spread ? [text] : text.split("\n", guessedLines);
  const deliveries = parts.flatMap((part) => capturedDeliveries(Buffer.from(part), file));
  const own = deliveries.find(isOwnDelivery)?.own;
  if (own?.is === "view") return `${file} cannot be read. ${viewText(own.command)}`;
  const identityBy = ({ name, format }: NamedFormat): FileIdentity => ({
    name,
    format: forCaptures(format),
    // An export has a message on each line, whatever their format.
    whole: spread || (isDocumentFormat(name) && own?.is !== "export"),
  });
  if (given !== undefined) {
    // Only the beginning of a document over the limit was read.
    const error = spread && beginning.length !== beginningBytes ? syntaxErrorIn(text) : undefined;
    if (error !== undefined) say(`warning: ${file} is not valid JSON: ${error}.`);
    for (const warning of ignoredFlags(given.name, options)) say(warning);
    return identityBy(given);
  }
  // An empty file has no messages in any format.
  if (text.trim() === "")
    return { name: "cloudevents", format: forCaptures(formatByName("cloudevents")), whole: false };
  const guess = deliveries.map(guessFormat).find((one) => one !== undefined);
  if (guess === undefined)
    return describeUnknown(
      file,
      beginning,
      parts.slice(0, parts.findIndex((part) => part.trim() !== "") + 1).join("\n"),
    );
  const { name, because, idPath } = guess;
  const chosen = `--identity ${name}${idPath === undefined ? "" : ` --id-path ${idPath}`}`;
  say(`${file} is read as ${name}: ${because}. To choose it yourself: ${chosen}`);
  for (const warning of ignoredFlags(name, options)) say(warning);
  const format = makeFormat(name, idPath === undefined ? options : { ...options, idPath });
  return { ...identityBy({ name, format }), guessed: because };
}

/** The deliveries of a whole file, cut as a run cuts them. */
export function deliveriesIn(
  file: Uint8Array,
  channel: string,
  { whole, format }: FileIdentity,
): readonly RawDelivery[] {
  if (whole) return documentDeliveries(file, channel, format);
  const splitter = createLineSplitter({ start: 0, maxLineBytes: file.length, keptBytes: 0 });
  const lines = splitter.push(file);
  const last = splitter.finish();
  if (last !== undefined) lines.push(last);
  return lines.flatMap(({ bytes }) => capturedDeliveries(bytes, channel, format));
}

/** `deliveriesIn` for a file of any size. A line over `maxLineBytes` is refused, as in a run. Throws a usage error for anything over `maxBytes`. */
export async function* streamDeliveries(
  input: CommandInput,
  {
    channel,
    maxBytes,
    maxLineBytes,
  }: { readonly channel: string; readonly maxBytes: number; readonly maxLineBytes: number },
  { whole, format }: FileIdentity,
): AsyncGenerator<readonly RawDelivery[], void, void> {
  if (whole) return yield documentDeliveries(await input.whole(maxBytes), channel, format);
  const splitter = createLineSplitter({ start: 0, maxLineBytes: maxBytes, keptBytes: 0 });
  const deliveriesOf = ({ number, bytes, tooLong }: Line): readonly RawDelivery[] => {
    if (tooLong !== undefined) throw tooLarge(`Line ${number} of ${channel}`, maxBytes);
    if (bytes.length <= maxLineBytes) return capturedDeliveries(bytes, channel, format);
    const text = `Line ${number} has ${bytes.length} bytes, and the limit is ${maxLineBytes}. To raise it, add --max-line-bytes.`;
    return overLimit({ body: null, channel }, { code: "too-large", text });
  };
  for await (const chunk of input.chunks()) yield splitter.push(chunk).flatMap(deliveriesOf);
  const last = splitter.finish();
  if (last !== undefined) yield deliveriesOf(last);
}
