import { InboxError } from "../../errors.ts";
import type { OffsetsProtection } from "../../inbox/protection.ts";
import type { Intake, TakenCursor } from "../../inbox/source.ts";
import { receiveMessage, withOrigin } from "../../message/create-message.ts";
import { headerTexts, keyText } from "../../message/formats/header-value.ts";
import { isRejected, type Message } from "../../message/message.ts";
import { recordId } from "../../message/record-id.ts";
import { readBefore, withStarts } from "./first-read.ts";
import {
  nameOf,
  type Assignment,
  type KafkaRecord,
  type KafkaSession,
  type TopicPartition,
} from "./kafka-client.ts";
import type { KafkaSettings } from "./kafka-options.ts";
import { createOwnedPartition, type OwnedPartition } from "./owned-partition.ts";
import { topicIdText } from "./topic-id.ts";

/** What the database knows a partition by. */
export type PartitionCursor = Pick<Extract<TakenCursor, { kind: "taken" }>, "position" | "incarnation">;

/** Takes a cursor, unless the group has taken its partition away by now. */
export type IfWanted = (take: () => Promise<TakenCursor>) => Promise<TakenCursor | undefined>;

export type CursorReader = ReturnType<typeof createCursorReader>;

/** Reads partitions by their cursors: an offset in the database, which moves in the transaction of the effect. */
export function createCursorReader(protect: OffsetsProtection, settings: KafkaSettings, intake: Intake) {
  /** The ids of the topics that are being read. */
  const reading = new Map<string, string>();
  let tells = false;

  async function identify(session: KafkaSession, topic: string) {
    const { clusterId: cluster, topicId } = await session.identify(topic);
    const given = protect.topicIds[topic];
    const declared = given === undefined ? undefined : topicIdText(given);
    const found = topicId === undefined ? declared : topicIdText(topicId);
    tells = topicId !== undefined;
    if (found === undefined) {
      throw new InboxError(
        "source-failed",
        `${settings.client.name} does not tell the id of topic ${topic}, which shows whether the topic was created again. ` +
          `Set it: offsets({ topicIds: { "${topic}": "…" } }). kafka-topics.sh --describe prints it as TopicId.`,
      );
    }
    if (declared === undefined || declared === found) return { cluster, topicId: found };
    throw new InboxError(
      "log-changed",
      `The id of topic ${topic} is ${found}, but topicIds says ${declared}. Nothing was read.`,
    );
  }

  return {
    /** Whether the client tells the ids of topics. Otherwise, only the declared ones are known. */
    tells: (): boolean => tells,

    /**
     * Compares the ids of topics, by default of all, with the declared ones and with those that are being read. Rejects if
     * they differ, or if an id is not known.
     */
    async check(session: KafkaSession, asked = settings.topics): Promise<void> {
      for (const topic of asked) {
        const { topicId } = await identify(session, topic);
        const known = reading.get(topic) ?? topicId;
        if (known === topicId) continue;
        throw new InboxError(
          "log-changed",
          `Topic ${topic} was created again while it was read: its id was ${known}, and is ${topicId}. ` +
            "Restart, and the error will say how to confirm that.",
        );
      }
    },

    /** Takes a partition, and finds out where to start. Rejects with `log-changed` if a person must confirm first. */
    async take(
      session: KafkaSession,
      given: Assignment,
      ifWanted: IfWanted = (act) => act(),
    ): Promise<OwnedPartition | undefined> {
      const { client } = settings;
      // Without a start, a cursor begins at the first record.
      const [assignment = given] =
        client.startsAt === "latest"
          ? await withStarts({ client, session, intake, prefix: "kafka:" }, [given])
          : [];
      const { topic, partition, start } = assignment;
      const { facts, markEnd, takeCursor, knownLogs, warn } = intake;
      if (takeCursor === undefined || markEnd === undefined) {
        throw new InboxError("source-failed", "offsets() works only if a route runs the source.");
      }
      const { cluster, topicId } = await identify(session, topic);
      reading.set(topic, topicId);
      // Without the group, so that another group of the same consumer continues here.
      const log = `kafka:${nameOf(assignment)}`;
      const part = String(partition);
      const ask = { cluster, incarnation: topicId, part, begin: start, accept: protect.accept };
      // Before the cursor: if another server takes over in between, the partition is taken again.
      const { history, notes } = (await knownLogs?.([log])) ?? {};
      const taken = await ifWanted(() => takeCursor(log, ask));
      if (taken === undefined) return undefined;
      if (taken.kind !== "taken") throw refusal(assignment, topicId, taken);
      const { position, incarnation, applied } = taken;
      if (position.epoch === "1" && !assignment.uncommitted && (start ?? 0n) > 0n)
        warn(readBefore([assignment]));
      // Ask only now: the last owner can apply nothing more, and the log had `applied` when that was read.
      let { low, high } = await session.watermarks(assignment);
      // A client may share the answer to an earlier question.
      if (applied !== undefined && high <= applied) ({ low, high } = await session.watermarks(assignment));
      if (applied !== undefined && high <= applied) {
        const { accept } = await markEnd(position, part, high);
        if (accept === undefined) throw new Error("The end of the log moved while it was checked.");
        throw refusal(assignment, topicId, { kind: "ended", end: high, applied, accept });
      }
      const cursor = { position, incarnation };
      // Offsets are committed for monitoring only. Reading continues from the cursor.
      if (applied === undefined)
        return createOwnedPartition(assignment, { cursor, history, committed: undefined });
      const next = applied + 1n;
      const suspects = Math.min(facts.maxInHand, Number(high - next));
      const rest = { cursor, history, committed: undefined, previous: applied, suspects };
      if (next < low) {
        warn(
          `${nameOf(assignment)} starts at offset ${low}, and is applied up to ${applied}: the records between were deleted before they were handled.`,
        );
      }
      if (start !== undefined && start > next && !assignment.uncommitted) {
        warn(
          `${nameOf(assignment)} is applied up to ${applied}, and the group's offset is ${start}. Reading continues after ${applied}.`,
        );
      }
      const known = tells ? undefined : notes?.get(log);
      if (known !== undefined && known.offset >= low && known.offset <= applied) {
        return createOwnedPartition({ ...assignment, start: known.offset }, { ...rest, known });
      }
      return createOwnedPartition({ ...assignment, start: next < low ? low : next }, rest);
    },

    /** Returns the error for a partition whose offsets went back from `next` to those of this record. */
    async wentBack(
      session: KafkaSession,
      { position }: PartitionCursor,
      record: KafkaRecord,
      next: bigint,
    ): Promise<InboxError> {
      const name = nameOf(record);
      const { high } = await session.watermarks(record);
      // Once the log has grown past the old offset, old and new records cannot be told apart.
      const end = high < next ? high : record.offset;
      const marked = await intake.markEnd?.(position, String(record.partition), end);
      if (marked?.accept !== undefined) {
        return endedError(name, end, `it was read up to ${next - 1n}`, marked.accept);
      }
      return new InboxError(
        "source-failed",
        `${name} went back from offset ${next} to ${record.offset}. Nothing after that is applied, so you can simply restart.`,
      );
    },

    /** Returns the message of a record, with its position as the id. */
    read({ incarnation }: PartitionCursor, record: KafkaRecord): Message {
      const { topic, partition, offset, key, value, headers } = record;
      const received = receiveMessage({
        tenant: settings.tenant,
        producer: topic,
        id: recordId({ incarnation, part: String(partition), offset }),
        payload: value,
        key: keyText(key),
        headers: headerTexts(headers),
      });
      // The id is always valid, and the options have checked the tenant.
      if (isRejected(received)) throw new InboxError(received.rejected.code, received.rejected.text);
      return withOrigin(received, { source: topic, partition, position: String(offset), topic }) as Message;
    },
  };
}

type Refusal = Exclude<TakenCursor, { readonly kind: "taken" }>;

function refusal(partition: TopicPartition, topicId: string, refused: Refusal): InboxError {
  const name = nameOf(partition);
  const applied =
    refused.applied === undefined ? "nothing is applied" : `it is applied up to ${refused.applied}`;
  if (refused.kind === "ended") return endedError(name, refused.end, applied, refused.accept);
  return new InboxError(
    "log-changed",
    `${name} has the topic id ${topicId}. The topic that was read before had ${refused.known}, and ${applied}. ` +
      `If all records are new, confirm it: offsets({ accept: "${refused.accept}" }).`,
  );
}

const endedError = (name: string, end: bigint, read: string, accept: string): InboxError =>
  new InboxError(
    "log-changed",
    `${name} ends at offset ${end}, and ${read}: the log has lost its last records. ` +
      `If the records from offset ${end} on are new, confirm it: offsets({ accept: "${accept}" }).`,
  );
