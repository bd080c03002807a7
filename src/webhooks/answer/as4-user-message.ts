import type { SaxesTagNS } from "saxes";
import { createEnvelopeParser, eb } from "../../message/formats/as4-envelope.ts";

const xmlns = "http://www.w3.org/2000/xmlns/";
const xml = "http://www.w3.org/XML/1998/namespace";

/**
 * Copies the first eb:UserMessage of an envelope, for a place where the prefix `eb` is declared. It keeps everything except
 * the prefixes. It declares every other namespace once: repeated for each element, a long one could make the copy a thousand
 * times as large as the envelope. Call it only with an envelope that `readEnvelope` has accepted.
 */
export function copyUserMessage(envelope: string): string {
  const parser = createEnvelopeParser();
  const prefixes = new Map<string, string>();
  const nameOf = ({ uri, local }: { readonly uri: string; readonly local: string }): string => {
    if (uri === "") return local;
    if (uri === eb) return `eb:${local}`;
    if (uri === xml) return `xml:${local}`;
    return `${prefixes.getOrInsert(uri, `n${prefixes.size}`)}:${local}`;
  };
  const attributesOf = (tag: SaxesTagNS): string =>
    Object.values(tag.attributes)
      .filter(({ uri }) => uri !== xmlns)
      .map((attribute) => ` ${nameOf(attribute)}="${escapeAttribute(attribute.value)}"`)
      .join("");
  const names: string[] = [];
  // Everything after the name of the copied element.
  let written = "";
  let done = false;
  parser.on("opentag", (tag) => {
    const isRoot = names.length === 0;
    if (done || (isRoot && !(tag.uri === eb && tag.local === "UserMessage"))) return;
    const name = nameOf(tag);
    names.push(name);
    written += `${isRoot ? "" : `<${name}`}${attributesOf(tag)}>`;
  });
  const addText = (text: string): void => {
    if (names.length > 0) written += escapeText(text);
  };
  parser.on("text", addText);
  parser.on("cdata", addText);
  parser.on("closetag", () => {
    const name = names.pop();
    if (name === undefined) return;
    written += `</${name}>`;
    done = names.length === 0;
  });
  parser.write(envelope).close();
  const declarations = [...prefixes].map(([uri, prefix]) => ` xmlns:${prefix}="${escapeAttribute(uri)}"`);
  return `<eb:UserMessage${declarations.join("")}${written}`;
}

const escapes: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
  "\r": "&#13;",
  "\n": "&#10;",
  "\t": "&#9;",
};

/** Escapes text for the content of an element. */
export const escapeText = (text: string): string => text.replace(/[&<>\r]/g, (found) => escapes[found]!);

/** Escapes text for a quoted attribute. */
export const escapeAttribute = (text: string): string =>
  text.replace(/[&<>"\r\n\t]/g, (found) => escapes[found]!);
