import { printable } from "../util/show-value.ts";

/** Text that is HTML already. Only `html` and `exact` make it. */
export class Html {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** What a template can hold. `false` and `undefined` are left out. */
export type Part = Html | string | number | false | undefined | readonly Part[];

/**
 * A template for pages. Everything in it is text, whatever it holds: markup is escaped, and characters that are invisible or change the
 * direction of writing are shown as escapes.
 */
export const html = (markup: TemplateStringsArray, ...parts: readonly Part[]): Html =>
  new Html(markup.map((piece, at) => piece + textOf(parts[at])).join(""));

function textOf(part: Part): string {
  if (part === undefined || part === false) return "";
  if (part instanceof Html) return part.text;
  if (typeof part === "number") return String(part);
  if (typeof part === "string") return escape(part.split("\n").map(printable).join("\n"));
  return part.map(textOf).join("");
}

const escape = (text: string): string => text.replace(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);

/** A text that a form sends back as it is: nothing but markup is escaped. */
export const exact = (text: string): Html => new Html(escape(text));
