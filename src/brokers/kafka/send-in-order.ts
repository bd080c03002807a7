import type { Effect } from "../../relay/effect.ts";
import type { KafkaProducer, OutgoingRecord, SendFailure } from "./kafka-producer.ts";

/** An effect, and the record to send for it. */
export interface Outgoing {
  readonly effect: Effect;
  readonly record: OutgoingRecord;
}

/**
 * Sends records so that none arrives before an earlier one with its key, even in different topics. If one fails, those with
 * other keys continue. The broker refuses a whole batch for one record that is too large or invalid. Its records are sent
 * again in halves, until that one is found. Returns what was tried, with `undefined` for what was sent.
 */
export async function sendInOrder(
  producer: KafkaProducer,
  all: readonly Outgoing[],
  maxRequestBytes: number,
): Promise<ReadonlyMap<Effect, SendFailure | undefined>> {
  const results = new Map<Effect, SendFailure | undefined>();
  const stuck = new Set<string | undefined>();

  async function send(given: readonly Outgoing[], mayBeStored = false): Promise<void> {
    const list = given.filter(({ effect: { key } }) => key === undefined || !stuck.has(key));
    if (list.length === 0) return;
    const failures = await producer.send(list.map(({ record }) => record));
    const refused = list.filter(
      (_, i) => failures[i]?.kind === "too-large" || failures[i]?.kind === "invalid",
    );
    const again = refused.length > 1 ? refused : [];
    for (const [i, one] of list.entries()) {
      const failure = failures[i];
      if (again.includes(one)) continue;
      if (failure !== undefined) stuck.add(one.effect.key);
      if (failure?.kind !== "behind")
        results.set(one.effect, failure && mayBeStored ? { ...failure, mayBeStored } : failure);
    }
    const half = Math.ceil(again.length / 2);
    const isInDoubt = mayBeStored || failures.some((failure) => failure?.mayBeStored === true);
    await send(again.slice(0, half), isInDoubt);
    await send(again.slice(half), isInDoubt);
  }

  for (const wave of wavesOf(all)) {
    const byTopic = Map.groupBy(wave, ({ record }) => record.topic);
    await Promise.all(
      [...byTopic.values()].map(async (list) => {
        for (const request of requestsOf(list, maxRequestBytes)) await send(request);
      }),
    );
  }
  return results;
}

/** Splits the records so that a key never has records for two topics in one part. The parts are sent one after another. */
function wavesOf(all: readonly Outgoing[]): readonly (readonly Outgoing[])[] {
  const waves: Outgoing[][] = [];
  const last = new Map<string, { topic: string; wave: number }>();
  for (const one of all) {
    const { key } = one.effect;
    const { topic } = one.record;
    const before = key === undefined ? undefined : last.get(key);
    const wave = before === undefined ? 0 : before.wave + (before.topic === topic ? 0 : 1);
    if (key !== undefined) last.set(key, { topic, wave });
    (waves[wave] ??= []).push(one);
  }
  return waves;
}

/** The broker limits the size for each partition. Only the client knows the partitions, so this limits whole requests. */
function requestsOf(list: readonly Outgoing[], maxBytes: number): readonly (readonly Outgoing[])[] {
  const requests: Outgoing[][] = [];
  let bytes = 0;
  for (const one of list) {
    if (requests.length === 0 || bytes + one.record.bytes > maxBytes) {
      requests.push([]);
      bytes = 0;
    }
    requests.at(-1)!.push(one);
    bytes += one.record.bytes;
  }
  return requests;
}
