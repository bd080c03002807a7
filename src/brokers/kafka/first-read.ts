import type { Intake } from "../../inbox/source.ts";
import { showList } from "../../util/show-value.ts";
import { nameOf, type Assignment, type KafkaClient, type KafkaSession } from "./kafka-client.ts";

export interface FirstReadParts {
  readonly client: KafkaClient;
  readonly session: KafkaSession;
  readonly intake: Intake;
  /** What precedes `TOPIC/PARTITION` in the name of a log in the database. */
  readonly prefix: string;
}

/**
 * Decides where partitions start for which the group has no offset. "Only new records" is meant for a new group: a partition that was added
 * since starts at its first record. Rejects if the database or a broker does not answer.
 */
export function withStarts(
  parts: FirstReadParts,
  assignments: readonly Assignment[],
): Promise<readonly Assignment[]> {
  const { client, session } = parts;
  const counts = new Map<string, Promise<number>>();
  return Promise.all(
    assignments.map(async (assignment) => {
      const { topic, partition, start, uncommitted } = assignment;
      if (uncommitted !== true || client.startsAt === undefined) return assignment;
      if (client.startsAt === "earliest")
        return { ...assignment, start: start ?? (await session.watermarks(assignment)).low };
      if (!counts.has(topic)) counts.set(topic, partitionsAtFirst(parts, topic));
      const isAdded = partition >= (await counts.get(topic)!);
      const { low, high } = await session.watermarks(assignment);
      return { ...assignment, start: isAdded ? low : (start ?? high) };
    }),
  );
}

/**
 * How many partitions a topic had when it was first read. The notes of its partitions cannot tell that while the members of a new group are
 * still writing them. So the number is stored first, as the beginning of a log that is named after the topic.
 */
async function partitionsAtFirst(
  { session, intake, prefix }: FirstReadParts,
  topic: string,
): Promise<number> {
  if (intake.knownLogs === undefined) return Infinity;
  const length = await session.partitions(topic);
  if (length === 0) throw new Error(`The broker does not tell the partitions of ${topic}.`);
  const whole = prefix + topic;
  const logs = Array.from({ length }, (_, partition) => prefix + nameOf({ topic, partition }));
  const { notes } = await intake.knownLogs([whole, ...logs]);
  const stored = notes.get(whole);
  if (stored !== undefined) return Number(stored.offset) + 1;
  // A group that has always had offsets never needed the number.
  const count = logs.findLastIndex((log) => notes.has(log)) + 1 || length;
  await intake.knownLogs([whole], new Map([[whole, BigInt(count)]]));
  return count;
}

/**
 * The warning for partitions that the group has read and the database has never heard of. They are not read again: if the group comes from
 * a consumer without an inbox, no id would prevent a second effect.
 */
export const readBefore = (assignments: readonly Assignment[]): string =>
  `The database knows nothing of what the group has read before: ${showList(assignments.map((one) => `${nameOf(one)} up to offset ${one.start}`))}. ` +
  "This is expected if the group has only now begun to use the inbox. If an older backup was restored, those records are missing: " +
  "see docs/operations/failover.md.";
