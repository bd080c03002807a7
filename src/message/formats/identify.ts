import { fingerprintMode, isJsonDigest, type Fingerprint, type FingerprintOptions } from "../fingerprint.ts";
import { identityDigest } from "../identity.ts";
import { isRejected, type Identity, type Message, type RejectionCode } from "../message.ts";
import type { Format, RawDelivery, ReadItem, Why } from "./format.ts";
import { notesOf } from "../create-message.ts";
import { fingerprintOf, hasPayload } from "../same-payload.ts";
import { withoutMasks } from "../imported.ts";

/** What the inbox sees in one message of a file. `number` counts from 1. */
export interface Identified {
  readonly number: number;
  readonly result:
    IdentifiedMessage | IdentifiedRejection | { readonly kind: "ignored"; readonly reason: string };
}

export interface IdentifiedMessage extends Identity, Pick<Message, "key" | "type" | "time"> {
  readonly kind: "message";
  readonly fingerprint: Fingerprint;
  /** What a run would warn of. */
  readonly warning: string | undefined;
  readonly payloadBytes: number | undefined;
  readonly why: Why & { readonly fingerprint: string };
  /** Whether the inbox would apply it after the earlier ones, and which earlier one has the same identity. */
  readonly verdict: { readonly is: "new" } | ({ readonly is: "duplicate" | "conflict" } & Place);
}

/** A message by its file and number. */
export interface Place {
  readonly file: string;
  readonly of: number;
}

/** The first message with each identity. Shared by the files that are compared. */
export type SeenIdentities = Map<string, Place & Fingerprint>;

export interface IdentifiedRejection {
  readonly kind: "rejected";
  readonly code: RejectionCode;
  readonly text: string;
}

export interface IdentifyOptions {
  readonly format: Format;
  /** Default: the format's own. */
  readonly fingerprint?: FingerprintOptions | undefined;
  /** The name of the file, for verdicts. */
  readonly file: string;
  readonly seen: SeenIdentities;
  /** The number of the first message. Default 1. */
  readonly first?: number;
}

/** Shows what a format finds in deliveries: each message's identity and fingerprint, and where they come from. */
export function identifyDeliveries(
  deliveries: readonly RawDelivery[],
  { format, fingerprint: given = format.fingerprint, file, seen, first = 1 }: IdentifyOptions,
): readonly Identified[] {
  const mode = fingerprintMode(given);
  const resultOf = (item: ReadItem, number: number): Identified["result"] => {
    if (item.kind === "ignored") return item;
    const { why } = item;
    const received = withoutMasks(item.received);
    if (isRejected(received)) return { kind: "rejected", ...received.rejected };
    const { tenant, producer, id, key, type, time } = received;
    const fingerprint = fingerprintOf(received, mode);
    const name = identityDigest("", received);
    const before = seen.get(name);
    if (before === undefined) seen.set(name, { file, of: number, ...fingerprint });
    return {
      kind: "message",
      tenant,
      producer,
      id,
      fingerprint,
      key,
      type,
      time,
      warning: notesOf(received)?.warning,
      payloadBytes: received.bytes?.byteLength,
      why: { ...why, fingerprint: fingerprintWhy(fingerprint) },
      verdict: before === undefined ? { is: "new" } : verdictOf(before, received),
    };
  };
  return deliveries
    .flatMap((delivery) => format.read(delivery))
    .map((item, index) => ({ number: index + first, result: resultOf(item, index + first) }));
}

const verdictOf = (
  { file, of, ...stored }: Place & Fingerprint,
  message: Message,
): IdentifiedMessage["verdict"] => ({
  is: hasPayload(message, stored) ? "duplicate" : "conflict",
  file,
  of,
});

function fingerprintWhy({ digest, mode }: Fingerprint): string {
  if (digest === "") return "none: a tombstone has no payload";
  if (!isJsonDigest(digest)) return "half of the SHA-256 of the payload's bytes";
  const except = mode === "j" ? [] : mode.slice(2).split(",");
  return `what the JSON document means${except.length === 0 ? "" : `, without ${except.join(", ")}`}`;
}
