import { call, type ConfluentConsumer, type ConfluentPartition } from "./confluent-shapes.ts";
import { nameOf, type GroupOffsets, type TopicPartition } from "./kafka-client.ts";

// In place of a time, these ask for the first and the next offset.
const earliest = -2;
const latest = -1;

/** Asks for the offsets of many partitions with three calls, one after another: each blocks one of Node's few threads. */
export async function askGroupOffsets(
  consumer: ConfluentConsumer,
  partitions: readonly TopicPartition[],
  timeoutMs: number,
): Promise<readonly GroupOffsets[]> {
  const at = (offset: number): Promise<readonly ConfluentPartition[]> => {
    const asked = partitions.map((partition) => ({ ...partition, offset }));
    return call((done) => consumer.offsetsForTimes(asked, timeoutMs, done));
  };
  const committed = byName(await call((done) => consumer.committed(partitions, timeoutMs, done)));
  const [lows, highs] = [byName(await at(earliest)), byName(await at(latest))];
  return partitions.map((partition) => {
    const name = nameOf(partition);
    const [low, high] = [lows.get(name), highs.get(name)];
    if (low === undefined || high === undefined) throw new Error(`No broker tells the offsets of ${name}.`);
    return { ...partition, low, high, committed: committed.get(name) };
  });
}

/** Leaves out partitions without an offset, and errors that the package returns in their place. */
const byName = (found: readonly ConfluentPartition[]): ReadonlyMap<string, bigint> =>
  new Map(
    found.flatMap((one) =>
      typeof one.offset === "number" && one.offset >= 0 ? [[nameOf(one), BigInt(one.offset)] as const] : [],
    ),
  );
