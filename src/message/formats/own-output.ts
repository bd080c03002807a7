// Commands print JSON that has an `id` too. A route's format would take such a line for a message, and use up that id.
import { property } from "../property.ts";

/** What one of our commands has printed. */
export type OwnOutput =
  /** A whole message, from `inbox quarantine list --bodies`. */
  | { readonly is: "export" }
  /** The same from release 0.1.0, which did not mark it. So it may also be anyone's CloudEvent. */
  | { readonly is: "unmarked-export" }
  /** A description of a message. Its payload is missing, cut or masked. */
  | { readonly is: "view"; readonly command: string };

/** Each row has a command, and members that its objects have in every release. The rarest member comes first. */
const views: readonly (readonly [command: string, ...members: string[]])[] = [
  ["quarantine export", "inboxQuarantine"],
  ["quarantine --json", "firstFailedAt", "lastFailedAt", "group", "code"],
  ["quarantine try --json", "statements", "effects", "answer"],
  ["waiting --json", "waitedMs", "storedAt", "position"],
  ["history list --json", "handledAt", "cursor", "digest"],
  ["explain --json", "openEntries", "effects", "state"],
  ["explain --json", "consumer", "producer", "tenant", "state", "at", "id"],
  ["explain --json", "destination", "producer", "tenant", "state", "at", "id"],
  ["identify --json", "file", "number", "format", "kind", "fingerprint"],
];

const differenceKind =
  /^(?:missing|recent|conflicting|extra|waiting|quarantined|discarded|unaccounted|unchecked)$/;
const unmarkedMembers = /^(?:schema,)?specversion,id,source,type,(?:time,)?(?:partitionkey,)?data_base64$/;

const hasAll = (value: unknown, members: readonly string[]): boolean =>
  members.every((name) => property(value, name) !== undefined);

/** Tells by its members whether a JSON value comes from one of our commands. */
export function ownOutputOf(value: unknown): OwnOutput | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  if ("specversion" in value) {
    if ("inboxparts" in value) return { is: "export" };
    const isUnmarked = "data_base64" in value && unmarkedMembers.test(Object.keys(value).join());
    return isUnmarked ? { is: "unmarked-export" } : undefined;
  }
  const command = commandOf(value);
  return command === undefined ? undefined : { is: "view", command };
}

function commandOf(value: object): string | undefined {
  if ("diff" in value && hasAll(property(value, "message"), ["tenant", "producer", "id"]))
    return "quarantine repair --json";
  if (
    "kind" in value &&
    typeof value.kind === "string" &&
    differenceKind.test(value.kind) &&
    hasAll(value, ["tenant", "producer", "id"])
  )
    return "reconcile --json";
  return views.find((row) => row[1]! in value && hasAll(value, row.slice(1)))?.[0];
}

/** Says why the output of a command cannot be applied. */
export const viewText = (command: string): string =>
  `This is the output of "inbox ${command}", which does not hold whole messages. ` +
  'Export them with "inbox quarantine list --bodies", or replay the history.';
