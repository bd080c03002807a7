import type { ShownPayload } from "../../operate/shown-body.ts";

/** A body as members of a JSON object. */
export function bodyJson(body: ShownPayload): Record<string, unknown> {
  switch (body.kind) {
    case "none":
      return { payload: null };
    case "text":
      return { payload: body.text };
    case "bytes":
      // Base64 keeps bytes that are not text.
      return { payloadBase64: body.base64 };
    case "hidden":
      return { payloadHidden: true };
  }
}

const shownCharacters = 4_096;

/** A body as a line for people. `flag` prints the whole of it. */
export function bodyLine(body: ShownPayload, flag = "--payload"): string {
  switch (body.kind) {
    case "none":
      return "none (a tombstone)";
    case "text":
      return body.text.length > shownCharacters
        ? `${body.text.slice(0, shownCharacters)}… (${body.bytes} bytes; see ${flag})`
        : body.text;
    case "bytes":
      return `${body.bytes} bytes that are no text; see ${flag}`;
    case "hidden":
      if (body.needsConsumer)
        return `hidden: ${body.bytes} bytes; give the module of its consumer with --module`;
      return `hidden: ${body.bytes} bytes in which the parts to hide cannot be found for sure`;
  }
}
