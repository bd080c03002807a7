import type { ShownPayload } from "../operate/shown-body.ts";
import { html, type Html } from "./html.ts";
import { empty } from "./page.ts";
import { editable } from "./payload-form.ts";
import { counted } from "./show.ts";

const whyMissing = {
  none: "The message has no payload.",
  text: "The payload is too long for this page, or has characters that a form would change.",
  bytes: "The payload is not text.",
  hidden: "The payload is hidden, because its sensitive parts cannot be found for certain.",
};

/** A payload to read, or the reason why a page cannot show it. */
export function payloadView(payload: ShownPayload): Html {
  const text = editable(payload);
  if (text !== undefined) return html`<pre class="payload" tabindex="0">${text}</pre>`;
  if (payload.kind === "hidden" && payload.needsConsumer)
    return empty(
      "The payload is hidden.",
      "Only a console that is given its consumer can show or repair it.",
    );
  return empty(
    whyMissing[payload.kind],
    payload.kind === "none" ? "" : `It has ${counted(payload.bytes, "byte")}.`,
  );
}
