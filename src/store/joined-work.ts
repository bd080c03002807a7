import type { Place } from "../util/call-place.ts";
import { sqlStatements } from "../util/sql-text/lexer.ts";
import type { BuiltWork } from "./built-work.ts";

/** A statement whose text is written out. Its parameters count from `$1`. */
export interface Written {
  readonly text: string;
  readonly values: readonly unknown[];
}

/** A template with fragments in it. `gaps` has what stands between its `parts`. */
export interface Template {
  readonly parts: readonly string[];
  readonly gaps: readonly (Fragment | { readonly value: unknown })[];
}

/** A statement as it was when it became a part of another one. It never changes. */
export type Fragment = Written | Template;

/**
 * A statement with fragments. Its text and values are put together when someone first reads them. If each step of a `reduce` did that, a list
 * would take time by the square of its length.
 */
export class JoinedWork implements BuiltWork {
  readonly kind = "statement";
  readonly place: Place;
  isRead = false;
  areValuesRead = false;
  isFragment = false;
  #content: Fragment;

  constructor(template: Template, place: Place) {
    this.#content = template;
    this.place = place;
  }

  /** Its template, unless it has been written out. Someone may have changed its values since then. */
  get template(): Template | undefined {
    return "parts" in this.#content ? this.#content : undefined;
  }

  get text(): string {
    return this.#written().text;
  }

  set text(text: string) {
    this.#content = { text, values: this.values };
  }

  get values(): readonly unknown[] {
    return this.#written().values;
  }

  set values(values: readonly unknown[]) {
    this.#content = { text: this.text, values };
  }

  #written(): Written {
    if ("parts" in this.#content) this.#content = new Writer().write(this.#content);
    return this.#content;
  }
}

/** A template that is being written. */
interface Open extends Template {
  /** How many comments had been written before it. */
  readonly comments: number;
  next: number;
}

/** Writes one statement from left to right. It keeps its own stack, because a joined list is nested as deeply as it is long. */
class Writer {
  readonly #texts: string[] = [];
  readonly #values: unknown[] = [];
  #endsWithDash = false;
  #comments = 0;
  /** The last template without a parameter in its text. A list is mostly joined with one template. */
  #plain: readonly string[] | undefined;
  /** The fragments of a list mostly have the same text. */
  readonly #split = new Map<string, readonly (string | number)[]>();

  write(whole: Template): Written {
    const stack = [this.#open(whole)];
    for (let open = stack.at(-1); open !== undefined; open = stack.at(-1)) {
      this.#add(`${open.parts[open.next]}`);
      const gap = open.gaps[open.next++];
      if (gap === undefined) {
        stack.pop();
        if (stack.length > 0) this.#endComment(open.comments);
      } else if ("parts" in gap) stack.push(this.#open(gap));
      else if ("value" in gap) this.#add(`$${this.#values.push(gap.value)}`);
      else {
        const comments = this.#comments;
        this.#add(gap.text, this.#renumbered(gap.text));
        for (const value of gap.values) this.#values.push(value);
        this.#endComment(comments);
      }
    }
    return { text: this.#texts.join(""), values: this.#values };
  }

  #open({ parts, gaps }: Template): Open {
    // A `$1` that is written into a template means that template's first value. SQL cannot hold a NUL.
    if (parts !== this.#plain && !parts.some(mayHaveParameter)) this.#plain = parts;
    const own = parts === this.#plain ? parts : this.#renumbered(parts.join("\0")).split("\0");
    return { parts: own, gaps, comments: this.#comments, next: 0 };
  }

  #add(text: string, renumbered: string = text): void {
    if (text === "") return;
    if (text.includes("--") || (this.#endsWithDash && text[0] === "-")) this.#comments++;
    this.#endsWithDash = text[text.length - 1] === "-";
    this.#texts.push(renumbered);
  }

  /** A comment at the end of a fragment would hide the rest of the outer statement's line, such as its where clause. */
  #endComment(commentsBefore: number): void {
    if (this.#comments > commentsBefore) this.#add("\n");
  }

  /** Numbers the parameters of a text behind the values so far. */
  #renumbered(text: string): string {
    const before = this.#values.length;
    if (before === 0) return text;
    const pieces = this.#split.getOrInsertComputed(text, splitAtParameters);
    let written = "";
    for (const piece of pieces) written += typeof piece === "string" ? piece : piece + before;
    return written;
  }
}

const mayHaveParameter = (text: string): boolean => /\$\d/.test(text);

/** Returns the numbers of a text's parameters, and the text between them. */
function splitAtParameters(text: string): readonly (string | number)[] {
  const pieces: (string | number)[] = [];
  let from = 0;
  for (const { kind, text: written, at } of sqlStatements(text).flat()) {
    if (kind !== "other" || !mayHaveParameter(written)) continue;
    pieces.push(text.slice(from, at + 1), Number(written.slice(1)));
    from = at + written.length;
  }
  return [...pieces, text.slice(from)];
}
