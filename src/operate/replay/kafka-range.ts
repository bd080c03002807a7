import { invalidOption } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import type {
  Assignment,
  ClientEvents,
  KafkaClient,
  KafkaSession,
  Position,
  TopicPartition,
} from "../../brokers/kafka/kafka-client.ts";
import { nameOf } from "../../brokers/kafka/kafka-client.ts";
import { kafka } from "../../brokers/kafka/source.ts";
import type { KafkaOptions } from "../../brokers/kafka/kafka-options.ts";
import type { Intake, Source } from "../../inbox/source.ts";
import type { ReplaySource } from "./replay-source.ts";
import { wrappedSource } from "./wrapped-source.ts";

/** The connected admin client of kafkajs, or of the `KafkaJS` part of Confluent's client. */
export interface KafkaOffsetsAdmin {
  fetchTopicOffsets(
    topic: string,
  ): Promise<readonly { readonly partition: number; readonly low: string; readonly high: string }[]>;
  fetchTopicOffsetsByTimestamp(
    topic: string,
    timestamp: number,
  ): Promise<readonly { readonly partition: number; readonly offset: string }[]>;
}

export interface ReplayKafkaOptions extends KafkaOptions {
  /** Says where the topics begin and end. The replay does not disconnect it. */
  readonly admin: KafkaOffsetsAdmin;
  /** A consumer group that nothing else uses, because the replay moves its offsets. */
  readonly groupId: string;
  /** Where to start: at the beginning, at a time, or at offsets by topic and partition. Default `beginning`. */
  readonly from?: "beginning" | Date | Readonly<Record<string, Readonly<Record<number, bigint>>>> | undefined;
}

interface Range {
  readonly start: bigint;
  /** The end of the partition when the replay started. It is not part of the range. */
  readonly end: bigint;
}

/** The records of Kafka topics, up to where they end when the replay starts. A run that continues an earlier one starts at the committed offsets. */
export function replayKafka(options: ReplayKafkaOptions): ReplaySource {
  const { admin, from, ...ofSource } = options;
  const { groupId, topics } = options;
  if (from !== undefined && from !== "beginning" && typeof from !== "object")
    throw invalidOption(`from must be "beginning", a Date or offsets; got ${showValue(from)}.`);
  // A run ends where its plan has ended, however much the topics have grown since.
  let planned: ReadonlyMap<string, Range> | undefined;
  return {
    name: `kafka:${topics.join(",")} from ${nameOfFrom(from)} by ${groupId}`,
    async open({ planning, resumes }) {
      const ranges = (!planning && planned) || (await rangesOf(admin, topics, from ?? "beginning"));
      planned = planning ? ranges : undefined;
      const state: State = { ranges, resumes: resumes && !planning, check: () => undefined };
      const source = kafka({
        ...ofSource,
        // A run must not find the offsets of a plan.
        groupId: planning ? `${groupId}-plan` : groupId,
        client: boundedClient(options.client, state),
      });
      return endingSource(source, state, () =>
        source.progress().partitions.map((at) => ({ ...placeOf(at), offset: at.settledTo ?? -1n })),
      );
    },
  };
}

/** A run that starts elsewhere does not continue this one. */
const nameOfFrom = (from: ReplayKafkaOptions["from"]): string =>
  from instanceof Date
    ? from.toISOString()
    : JSON.stringify(from ?? "beginning", (_, value: unknown) =>
        typeof value === "bigint" ? String(value) : value,
      );

async function rangesOf(
  admin: KafkaOffsetsAdmin,
  topics: readonly string[],
  from: NonNullable<ReplayKafkaOptions["from"]>,
): Promise<ReadonlyMap<string, Range>> {
  const ranges = new Map<string, Range>();
  for (const topic of topics) {
    const bounds = await admin.fetchTopicOffsets(topic);
    const starts = await startsIn(admin, topic, from);
    for (const { partition, low, high } of bounds) {
      const [first, end] = [BigInt(low), BigInt(high)];
      const asked = starts[partition] ?? first;
      // It is negative if every record is older than the time that was asked for.
      const start = asked < 0n ? end : asked < first ? first : asked;
      ranges.set(nameOf({ topic, partition }), { start, end });
    }
  }
  return ranges;
}

/** Where to start in the partitions of a topic. The others start at their beginning. */
async function startsIn(
  admin: KafkaOffsetsAdmin,
  topic: string,
  from: NonNullable<ReplayKafkaOptions["from"]>,
): Promise<Readonly<Record<number, bigint>>> {
  if (from === "beginning") return {};
  if (!(from instanceof Date)) return from[topic] ?? {};
  const found = await admin.fetchTopicOffsetsByTimestamp(topic, from.getTime());
  return Object.fromEntries(found.map(({ partition, offset }) => [partition, BigInt(offset)]));
}

interface State {
  readonly ranges: ReadonlyMap<string, Range>;
  readonly resumes: boolean;
  /** Called when a partition may have reached its end. */
  check: () => void;
}

/** The client, but it only reads what is within the ranges. */
function boundedClient(client: KafkaClient, state: State): KafkaClient {
  const own = new Set<string>();
  /** Where to start reading a partition. */
  function startOf(assignment: Assignment): bigint | undefined {
    const name = nameOf(assignment);
    const range = state.ranges.get(name);
    // A partition that was added in the meantime is not part of the replay.
    if (range === undefined) return assignment.start;
    // Offsets of an earlier replay only count if this one continues it.
    const known = state.resumes || own.has(name) ? assignment.start : undefined;
    return known !== undefined && known > range.start ? known : range.start;
  }
  return {
    ...client,
    async open(request, events) {
      const opened: { session?: KafkaSession } = {};
      const past = new Set<string>();
      const endOf = (name: string): bigint => state.ranges.get(name)?.end ?? 0n;

      /** The rest of the partition is read no more. */
      function close(position: Position): void {
        const name = nameOf(position);
        if (past.has(name)) return;
        past.add(name);
        opened.session?.pause(position);
      }

      const bounded: ClientEvents = {
        ...events,
        assigned(partitions) {
          for (const partition of partitions) past.delete(nameOf(partition));
          return events.assigned(
            partitions.map((partition) => ({ ...placeOf(partition), start: startOf(partition) })),
          );
        },
        async records(records) {
          const within = records.filter((record) => record.offset < endOf(nameOf(record)));
          if (within.length > 0) await events.records(within);
          for (const record of records) {
            const end = endOf(nameOf(record));
            if (record.offset + 1n < end) continue;
            if (end > 0n) events.readTo({ ...placeOf(record), offset: end });
            if (record.offset >= end) close(record);
          }
          state.check();
        },
        readTo(position) {
          const end = endOf(nameOf(position));
          events.readTo(position.offset > end ? { ...position, offset: end } : position);
          state.check();
        },
      };
      const session = await client.open(request, bounded);
      opened.session = session;
      const commit = session.commit.bind(session);
      session.commit = async (positions) => {
        await commit(positions);
        for (const position of positions) own.add(nameOf(position));
      };
      return session;
    },
  };
}

const placeOf = ({ topic, partition }: TopicPartition): TopicPartition => ({ topic, partition });

/** The source, but it ends when everything within the ranges is settled. */
function endingSource(source: Source, state: State, settled: () => readonly Position[]): Source {
  let intake: Intake | undefined;
  let ended = false;

  state.check = () => {
    if (ended || intake === undefined) return;
    const positions = settled();
    const through = (position: Position): boolean => {
      const range = state.ranges.get(nameOf(position));
      return range === undefined || position.offset >= range.end || range.start >= range.end;
    };
    const nothing = [...state.ranges.values()].every(({ start, end }) => start >= end);
    if (!nothing && (positions.length === 0 || !positions.every(through))) return;
    ended = true;
    intake.end();
  };

  return wrappedSource(source, {
    format: source.format,
    tenant: source.tenant,
    async start(given) {
      await source.start(given);
      intake = given;
      state.check();
    },
    async settle(settlements) {
      await source.settle(settlements);
      state.check();
    },
  });
}
