// A timer's first run has the timer's id. Each later run adds a suffix, so that its message is new to the inbox, whichever release relays it.
import { hash } from "node:crypto";
import type { StoreCore } from "../store/connection.ts";
import { runSuffixes, type TimerRecord } from "../store/effects/timers.ts";
import type { Identity, Message } from "../message/message.ts";
import { timerHeader } from "../message/timer-header.ts";
import { isFromOutbox } from "../store/queue/earlier-messages.ts";
import { effectDigest } from "./effect-id.ts";

/** Leaves room for a suffix within the limit of an id. */
export const maxTimerIdBytes = 1_000;

const runEnding = /#run-[0-9a-f]{16}$/;

/** The suffix in the id of a run. It is empty for the first run. */
export const suffixOf = (id: string): string => runEnding.exec(id)?.[0] ?? "";

/** Returns the digest of the timer whose run a message is, if any. Any message can have the header, so it counts only if it fits the message's identity. */
export function timerOf(message: Identity & Pick<Message, "headers">): string | undefined {
  const digest = isFromOutbox(message) ? message.headers[timerHeader] : undefined;
  if (digest === undefined) return undefined;
  const { tenant, producer } = message;
  const id = message.id.replace(runEnding, "");
  // The producer is `>destination@producer`, and a name may itself contain `@`.
  const fitsAt = ({ index }: RegExpExecArray): boolean =>
    effectDigest(producer.slice(1, index), { tenant, producer: producer.slice(index + 1), id }) === digest;
  return producer.matchAll(/@/g).some(fitsAt) ? digest : undefined;
}

/** The suffix of a timer's next run. Calls that overlap in one transaction get the same suffix, and so cannot make two runs. */
export const nextSuffix = ({ suffix, transaction }: TimerRecord): string =>
  `#run-${hash("sha256", `${suffix} ${transaction}`, "hex").slice(0, 16)}`;

/** Gives a call the id of its timer, if it has that of a run. A handler may pass on `message.id`. */
export function withTimerId<Call extends { readonly id: string }>(call: Call): Call {
  const id = typeof call?.id === "string" ? call.id.replace(runEnding, "") : undefined;
  return id === undefined || id === call.id ? call : { ...call, id };
}

/** Gives each timer among these effects the id of its latest run. */
export async function asLatestRuns<Name extends Identity & { readonly destination?: string | undefined }>(
  store: StoreCore,
  names: readonly Name[],
): Promise<readonly Name[]> {
  const digests = names.map((name) => name.destination && effectDigest(name.destination, name));
  const effects = digests.flatMap((digest) => digest || []);
  if (effects.length === 0) return names;
  const suffixes = await runSuffixes(store, effects);
  return names.map((name, at) => ({ ...name, id: name.id + (suffixes.get(digests[at] ?? "") ?? "") }));
}
