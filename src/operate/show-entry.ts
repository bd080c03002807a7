import type { Identity } from "../message/message.ts";
import type { Body } from "../store/sealer.ts";
import type { QuarantineEntry } from "../store/quarantine/find-entry.ts";
import type { Repair } from "../store/quarantine/repair.ts";
import { payloadDiff } from "./payload-diff.ts";
import type { Redaction } from "./redact.ts";
import { bodyOf, versionOf } from "./repair-message.ts";
import { comparable, showPayload, type ShownPayload } from "./shown-body.ts";
import type { QueueFilter } from "../store/queue/queue-name.ts";

/** A body with sensitive parts redacted. */
export interface ShownBody {
  /** Its headers, by name. */
  readonly headers: Readonly<Record<string, string>>;
  /** The payload, without what is redacted. */
  readonly payload: ShownPayload;
  /** The record that brought it, such as `payments[3]@1234`. */
  readonly origin?: string | undefined;
  /** The routing key or subject that it was published with. A Kafka topic is part of `origin`. */
  readonly topic?: string | undefined;
}

/** An entry with sensitive parts redacted. */
export interface ShownEntry extends Omit<QuarantineEntry, "body" | "repairedBody"> {
  /** What was quarantined, with a placeholder such as `"***:/iban"` for each hidden value. `undefined`: it was processed after a retry, or deleted. */
  readonly body: ShownBody | undefined;
  /** What a repair put in its place, and how that differs. */
  readonly repaired: (ShownBody & { readonly diff: string }) | undefined;
}

/** What a repair would put in place of an entry's message. */
export interface RepairPreview extends Identity, ShownBody {
  /** The key that orders it among others, if it has one. */
  readonly key: string | undefined;
  /** Its type, if it has one. */
  readonly type: string | undefined;
  /** What it changes in the payload: a unified diff, or a sentence. */
  readonly diff: string;
}

export async function showEntry(reader: Redaction, entry: QuarantineEntry): Promise<ShownEntry> {
  const redaction = reader.of(entry);
  const { body, repairedBody, ...rest } = entry;
  return {
    ...rest,
    body: body && showBody(redaction, entry, body, versionOf(entry)),
    repaired: repairedBody && {
      ...showBody(redaction, entry, repairedBody),
      diff: await shownDiff(redaction, body?.payload ?? null, repairedBody.payload),
    },
  };
}

export const showRepair = async (
  redaction: Redaction,
  entry: QuarantineEntry,
  repair: Repair,
): Promise<RepairPreview> => ({
  ...repair.identity,
  key: repair.key,
  type: repair.type,
  ...showBody(redaction, entry, repair),
  diff: await shownDiff(redaction, bodyOf(entry).payload, repair.payload),
});

/** Redacts the body of a message or an effect. */
export const showBody = (
  redaction: Redaction,
  { destination }: QueueFilter,
  { headers, payload, origin, topic }: Body,
  version?: string,
): ShownBody => ({
  headers: redaction.headers(headers),
  payload: showPayload(redaction, payload, version),
  // An effect has a note for the relay there.
  origin: destination === undefined ? origin : undefined,
  ...(topic && { topic }),
});

/** The difference between two payloads, without their redacted parts. */
export async function shownDiff(
  redaction: Redaction,
  before: Uint8Array | null,
  after: Uint8Array | null,
): Promise<string> {
  const [old, fresh] = [comparable(redaction, before), comparable(redaction, after)];
  if (old === undefined || fresh === undefined) return "The payloads are redacted.";
  const diff = await payloadDiff(old, fresh);
  return redaction.namesParts ? `${diff.trimEnd()}\nRedacted parts are not compared.` : diff;
}
