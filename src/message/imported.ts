// People fill files from what our commands and pages show. A file's reader notes what looks like that, and the route judges it.
import { unlessThrown } from "../errors.ts";
import { showValue } from "../util/show-value.ts";
import { addNotes, notesOf, type FormatNotes } from "./create-message.ts";
import { pointerTree, type PointerTree } from "./json-pointer.ts";
import { isRejected, type Message, type Received, type RejectedMessage } from "./message.ts";
import { rejectMessage } from "./reject-message.ts";

interface ImportNotes extends FormatNotes {
  /** Set if it comes from an export, which hides nothing. */
  readonly exported?: { readonly route: string | undefined } | undefined;
  /** Set if its payload has the string that stands for a hidden value. */
  readonly hasStars?: true | undefined;
}

const importNotesOf = (message: Message): ImportNotes | undefined => notesOf(message);
const note = (message: Message, notes: ImportNotes): void => addNotes(message, notes);

/** Notes that a message comes from an export, and the route that it had there. */
export const noteExported = (message: Message, route: string | undefined): void =>
  note(message, { exported: { route } });

/** Rejects a message of a file that has a placeholder of `quarantine show`, such as `"***:/iban"`. It notes plain stars for `judgeImported`. */
export function withoutMasks(received: Received): Received {
  if (isRejected(received) || importNotesOf(received)?.exported !== undefined) return received;
  const text = unlessThrown(() => received.text());
  if (text?.includes('"***') !== true) return received;
  if (/"\*\*\*\d*:\//.test(text)) return reject(received, maskedText);
  note(received, { hasStars: true });
  return received;
}

/** The route that a file is read for. */
export interface Importer {
  readonly route: string;
  /** The names of all routes of its consumer. */
  readonly routes: readonly { readonly route: string }[] | undefined;
  /** The consumer's option of this name. */
  readonly redact: readonly string[] | undefined;
}

/** Rejects a message of a file that was exported from another route, or that has stars where the consumer hides a value. */
export function judgeImported(received: Received, { route, routes, redact }: Importer): Received {
  if (isRejected(received)) return received;
  const notes = importNotesOf(received);
  const other = notes?.exported?.route;
  if (other !== route && other !== undefined && routes?.some((one) => one.route === other))
    return reject(
      received,
      `The message was exported from the route ${showValue(other)}. Export each --route to its own file, and give that file to the same route.`,
    );
  if (notes?.hasStars !== true || redact === undefined) return received;
  const json = unlessThrown(() => received.json());
  return isMasked(json, pointerTree(redact, "redact")) ? reject(received, maskedText) : received;
}

function isMasked(value: unknown, { leftOut, children }: PointerTree): boolean {
  if (leftOut) return value === "***";
  if (typeof value !== "object" || value === null) return false;
  return Object.entries(value).some(([name, inner]) =>
    [children.get(name), children.get("*")].some((tree) => tree !== undefined && isMasked(inner, tree)),
  );
}

const maskedText =
  'The payload has stars in place of a hidden value. Export whole messages with "inbox quarantine list --bodies". ' +
  "If the sender wrote the stars, repair this entry with --id.";

/** It takes no id, so the whole message can still be applied. */
function reject(message: Message, text: string): RejectedMessage {
  const { tenant, producer, id, key, type, headers, bytes, origin } = message;
  const identity = { tenant: tenant || undefined, producer, id };
  return rejectMessage({ code: "invalid-identity", text, identity, key, type, headers, bytes, origin });
}
