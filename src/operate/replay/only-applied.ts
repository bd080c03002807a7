import { setTimeout as pause } from "node:timers/promises";
import { isRejected, type Message } from "../../message/message.ts";
import { decodingSource } from "../../inbox/run/decoding-source.ts";
import type { Delivery, Intake, Source } from "../../inbox/source.ts";
import type { StoreCore } from "../../store/connection.ts";
import { findRecordsOf, type LedgerRecord } from "../../store/replay/find-records.ts";
import { wrappedSource } from "./wrapped-source.ts";
import { hasPayload } from "../../message/same-payload.ts";

/**
 * Why a message is not corrected. `unknown`: the original consumer never took it, or its id is deleted. `stored`: the original consumer has
 * it, and has not applied it. `other-payload`: it was applied with another payload. `other-version`: it was applied by a handler version
 * that is not corrected.
 */
export type SkipReason = "unknown" | "stored" | "other-payload" | "other-version";

/** Why a correction leaves out a message, by the record of the original consumer; `undefined`: it is corrected. */
export function skipReason(
  message: Message,
  record: LedgerRecord | undefined,
  appliedBy: readonly string[] | undefined,
): SkipReason | undefined {
  if (record === undefined) return "unknown";
  if (!record.applied) return "stored";
  const payload = record.payloads.at(-1)!;
  if (!hasPayload(message, payload)) return "other-payload";
  return appliedBy === undefined || appliedBy.includes(record.version) ? undefined : "other-version";
}

export interface OnlyAppliedOptions {
  readonly store: StoreCore;
  /** The original consumer. */
  readonly of: string;
  readonly appliedBy: readonly string[] | undefined;
  readonly onSkipped: (reason: SkipReason) => void;
}

const retryMs = 1_000;

/**
 * The source, but it only delivers what the original consumer has applied, and acknowledges the rest. It looks before the claim, which is
 * safe because an applied message stays applied.
 */
export function onlyApplied(given: Source, { store, of, appliedBy, onSkipped }: OnlyAppliedOptions): Source {
  const source = decodingSource(given);
  const stopping = new AbortController();

  /** Waits while the database is away. Empty if the replay stops in the meantime. */
  async function recordsOf(
    messages: readonly Message[],
    intake: Intake,
  ): Promise<readonly (LedgerRecord | undefined)[]> {
    while (!stopping.signal.aborted) {
      try {
        return await findRecordsOf(store, { consumer: of }, messages);
      } catch (error) {
        intake.warn(`The ledger of ${of} cannot be read: ${(error as Error).message}`);
        await pause(retryMs, undefined, { signal: stopping.signal }).catch(() => undefined);
      }
    }
    return [];
  }

  async function deliver(intake: Intake, deliveries: readonly Delivery[]): Promise<void> {
    const messages = deliveries.flatMap(({ received }) => (isRejected(received) ? [] : [received]));
    const records = messages.length === 0 ? [] : await recordsOf(messages, intake);
    if (stopping.signal.aborted) return;
    const skipped: Delivery[] = [];
    let next = 0;
    const chosen = deliveries.filter((delivery) => {
      // Unreadable messages go to quarantine, where people see them.
      if (isRejected(delivery.received)) return true;
      const reason = skipReason(delivery.received, records[next++], appliedBy);
      if (reason === undefined) return true;
      onSkipped(reason);
      skipped.push(delivery);
      return false;
    });
    if (skipped.length > 0) await source.settle(skipped.map((delivery) => [delivery, { kind: "ack" }]));
    if (chosen.length > 0) await intake.deliver(chosen);
  }

  return wrappedSource(source, {
    start: (intake) => source.start({ ...intake, deliver: (deliveries) => deliver(intake, deliveries) }),
    async stop() {
      stopping.abort();
      await source.stop();
    },
  });
}
