import { SaxesParser, type SaxesTagNS } from "saxes";
import type { Fault } from "../check-message.ts";
import { showValue } from "../../util/show-value.ts";
import { decodeUtf8, withoutByteOrderMark } from "../utf8.ts";
import { unlessThrown } from "../../errors.ts";

/** A name and the scheme it belongs to. */
export interface TypedName {
  readonly type: string;
  readonly value: string;
}

/** The header of an ebMS3 message. Texts are trimmed. */
export interface UserMessage {
  readonly messageId: string | undefined;
  readonly refToMessageId: string | undefined;
  readonly timestamp: string | undefined;
  readonly from: readonly TypedName[];
  readonly to: readonly TypedName[];
  readonly agreement: string | undefined;
  readonly service: TypedName | undefined;
  readonly action: string | undefined;
  readonly conversationId: string | undefined;
  readonly properties: readonly TypedName[];
  readonly parts: readonly PartInfo[];
  /** The content of the SOAP body exactly as it is written, or `undefined` if it is empty. */
  readonly body: string | undefined;
  /** Whether WS-Security has encrypted the body or an attachment. */
  readonly encrypted: boolean;
}

export interface PartInfo {
  readonly href: string | undefined;
  readonly properties: readonly TypedName[];
}

export const eb = "http://docs.oasis-open.org/ebxml-msg/ebms/v3.0/ns/core/200704/";
const soaps = ["http://www.w3.org/2003/05/soap-envelope", "http://schemas.xmlsoap.org/soap/envelope/"];
const xmlEncryption = "http://www.w3.org/2001/04/xmlenc#";
const maxDepth = 200;
const maxAttributes = 256;
const maxNamespaceCharacters = 1_024;

/**
 * Reads the user message of a SOAP envelope. Returns `"signal"` if there is only a signal (a receipt, an error or a pull
 * request). A document with a DOCTYPE, which SOAP forbids, is refused before it is parsed.
 */
export function readEnvelope(bytes: Uint8Array): UserMessage | "signal" | Fault {
  const decoded = decodeXml(bytes);
  if (decoded === undefined)
    return { code: "malformed", text: "The AS4 envelope is neither UTF-8 nor UTF-16." };
  const text = withoutByteOrderMark(decoded);
  if (hasDoctype(text)) return unsafe;
  try {
    return collect(text);
  } catch (error) {
    if (error instanceof Stop) return error.fault;
    return { code: "malformed", text: `The AS4 envelope is not XML: ${showValue(String(error), 120)}.` };
  }
}

const unsafe: Fault = {
  code: "unsafe-xml",
  text: "The document has a DOCTYPE, which SOAP forbids; it was not parsed.",
};

class Stop {
  readonly fault: Fault;
  constructor(fault: Fault) {
    this.fault = fault;
  }
}

const malformed = (reason: string): Stop =>
  new Stop({ code: "malformed", text: `The AS4 envelope cannot be read: ${reason}.` });

/**
 * Creates a parser that limits attributes and the length of namespaces. saxes compares all attributes with their full
 * namespaces, so without these limits 50 KiB could block the process for a minute.
 */
export function createEnvelopeParser(): SaxesParser<{ xmlns: true }> {
  const parser = new SaxesParser({ xmlns: true });
  let attributes = 0;
  parser.on("opentagstart", () => {
    attributes = 0;
  });
  parser.on("attribute", ({ name, value }) => {
    if (++attributes > maxAttributes) {
      throw malformed(`an element has over ${maxAttributes} attributes`);
    }
    if (value.length > maxNamespaceCharacters && /^xmlns(:|$)/.test(name)) {
      throw malformed(`a namespace is longer than ${maxNamespaceCharacters} characters`);
    }
  });
  return parser;
}

/** Decodes an XML document in UTF-8 or UTF-16. Returns `undefined` for anything else. */
export function decodeXml(bytes: Uint8Array): string | undefined {
  const isLittleEndian = bytes[0] === 0xff && bytes[1] === 0xfe;
  const isBigEndian = bytes[0] === 0xfe && bytes[1] === 0xff;
  if (!isLittleEndian && !isBigEndian) return decodeUtf8(bytes);
  const decoder = new TextDecoder(isBigEndian ? "utf-16be" : "utf-16le", { fatal: true });
  return unlessThrown(() => decoder.decode(bytes));
}

/** Whether there is a DOCTYPE before the first element. */
function hasDoctype(text: string): boolean {
  let at = 0;
  for (;;) {
    while (/[ \t\r\n]/.test(text.charAt(at))) at++;
    const end = text.startsWith("<!--", at) ? "-->" : text.startsWith("<?", at) ? "?>" : undefined;
    if (end === undefined) return text.slice(at, at + 9).toUpperCase() === "<!DOCTYPE";
    const close = text.indexOf(end, at + 2);
    if (close === -1) return false;
    at = close + end.length;
  }
}

/** An element of the header. Its name has the prefix `eb:` or `soap:`, whatever prefix the sender uses. */
interface Element {
  readonly name: string;
  readonly attributes: SaxesTagNS["attributes"];
  readonly children: Element[];
  text: string;
}

const nameOf = ({ uri, local }: SaxesTagNS): string =>
  uri === eb ? `eb:${local}` : soaps.includes(uri) ? `soap:${local}` : "";

function collect(text: string): UserMessage | "signal" {
  const { root, body, encrypted } = parse(text);
  const messaging = find(root, "soap:Envelope", "soap:Header", "eb:Messaging");
  const users = messaging.flatMap((element) => find(element, "eb:UserMessage"));
  const [user] = users;
  if (user === undefined) {
    if (messaging.some((element) => find(element, "eb:SignalMessage").length > 0)) return "signal";
    throw malformed("it has no eb:UserMessage");
  }
  if (users.length > 1) throw malformed("it has several eb:UserMessages");
  const one = (...path: string[]): string | undefined => {
    const texts = find(user, ...path).map(textOf);
    if (texts.length > 1) throw malformed(`it has several values of ${path.at(-1)}`);
    return texts[0];
  };
  const named = (attribute: string, ...path: string[]): TypedName[] =>
    find(user, ...path).map((element) => namedText(element, attribute));
  // `summary` in as4.ts writes the fields in this order, and the fingerprint depends on it.
  return {
    messageId: one("eb:MessageInfo", "eb:MessageId"),
    refToMessageId: one("eb:MessageInfo", "eb:RefToMessageId"),
    timestamp: one("eb:MessageInfo", "eb:Timestamp"),
    from: named("type", "eb:PartyInfo", "eb:From", "eb:PartyId"),
    to: named("type", "eb:PartyInfo", "eb:To", "eb:PartyId"),
    agreement: one("eb:CollaborationInfo", "eb:AgreementRef"),
    service: named("type", "eb:CollaborationInfo", "eb:Service")[0],
    action: one("eb:CollaborationInfo", "eb:Action"),
    conversationId: one("eb:CollaborationInfo", "eb:ConversationId"),
    properties: named("name", "eb:MessageProperties", "eb:Property"),
    parts: find(user, "eb:PayloadInfo", "eb:PartInfo").map((part) => ({
      href: part.attributes["href"]?.value,
      properties: find(part, "eb:PartProperties", "eb:Property").map((one) => namedText(one, "name")),
    })),
    body,
    encrypted,
  };
}

/** Reads the header as a tree, and the content of the SOAP body as it is written. */
function parse(text: string): { readonly root: Element } & Pick<UserMessage, "body" | "encrypted"> {
  const parser = createEnvelopeParser();
  const root: Element = { name: "", attributes: {}, children: [], text: "" };
  const open = [root];
  let bodyStart = -1;
  let body: string | undefined;
  let encrypted = false;
  parser.on("doctype", () => {
    throw new Stop(unsafe);
  });
  parser.on("error", (error) => {
    throw malformed(showValue(error.message, 160));
  });
  parser.on("opentag", (tag) => {
    if (open.length > maxDepth) throw malformed(`it nests over ${maxDepth} levels`);
    const element: Element = { name: nameOf(tag), attributes: tag.attributes, children: [], text: "" };
    if (bodyStart === -1) open.at(-1)!.children.push(element);
    open.push(element);
    // The header refers to encrypted attachments. Encrypted elements deeper in the body belong to the document.
    if (tag.uri === xmlEncryption)
      encrypted ||=
        bodyStart === -1
          ? tag.local === "CipherReference"
          : open.length === 4 && tag.local === "EncryptedData";
    const isBody = open.length === 3 && open[1]!.name === "soap:Envelope" && element.name === "soap:Body";
    if (isBody && !tag.isSelfClosing) bodyStart = parser.position;
  });
  const addText = (part: string): void => {
    if (bodyStart === -1) open.at(-1)!.text += part;
  };
  parser.on("text", addText);
  parser.on("cdata", addText);
  parser.on("closetag", () => {
    open.pop();
    if (open.length !== 2 || bodyStart === -1) return;
    const inner = text.slice(bodyStart, text.lastIndexOf("</", parser.position - 1));
    if (/[^ \t\r\n]/.test(inner)) body ??= inner;
    bodyStart = -1;
  });
  parser.write(text).close();
  return { root, body, encrypted };
}

/** The elements at the end of a path of names. */
const find = (from: Element, ...path: string[]): Element[] =>
  path.reduce(
    (elements, name) => elements.flatMap(({ children }) => children.filter((child) => child.name === name)),
    [from],
  );

function textOf({ text, children }: Element): string {
  if (children.length > 0) throw malformed("it has an element where only text may be");
  const isSpace = (at: number): boolean => " \t\r\n".includes(text.charAt(at));
  let start = 0;
  let end = text.length;
  while (start < end && isSpace(start)) start++;
  while (end > start && isSpace(end - 1)) end--;
  return text.slice(start, end);
}

/** The text, and the attribute that names its scheme. */
const namedText = (element: Element, attribute: string): TypedName => ({
  type: element.attributes[attribute]?.value ?? "",
  value: textOf(element),
});
