import { setTimeout as sleep } from "node:timers/promises";
import { ignore, InboxError } from "../../errors.ts";
import type { SettledNote } from "../../inbox/source.ts";
import { errorToLog } from "../../message/error-text.ts";
import { showList } from "../../util/show-value.ts";
import { readBefore, withStarts } from "./first-read.ts";
import {
  nameOf,
  type Assignment,
  type KafkaSession,
  type TopicPartition,
  type Watermarks,
} from "./kafka-client.ts";
import type { KafkaRun } from "./kafka-run.ts";
import { createOwnedPartition, type OwnedPartition } from "./owned-partition.ts";
import { createPartitionLog } from "./partition-log.ts";

const retryMs = 1_000;
const seekAgainMs = 200;
const maxSeeks = 25;
const maxChecks = 4;

/** The name of a partition in the database. */
export const logName = (groupId: string, partition: TopicPartition): string =>
  `kafka:${groupId}/${nameOf(partition)}`;

/**
 * `new`: does not wait for the database if the group has offsets. The partitions have no `history` then. `unread`: waits for
 * the database. `read`: does so too, and the database may lack what this process has applied.
 */
export type TakeAs = "new" | "unread" | "read";

/** Takes the partitions that the group assigns, and finds out where to start reading. */
export class PartitionTaker {
  readonly #run: KafkaRun;

  constructor(run: KafkaRun) {
    this.#run = run;
  }

  /** Takes partitions as soon as the database and a broker answer. Takes none if the source was stopped. */
  async take(assignments: readonly Assignment[], as: TakeAs = "new"): Promise<readonly OwnedPartition[]> {
    while (!this.#run.stopped) {
      try {
        return await this.#findStarts(await this.#withStarts(assignments), as);
      } catch (error) {
        this.#run.intake.warn(
          `${showList(assignments.map(nameOf))}: not read until database and broker answer: ${errorToLog(error)}`,
          error,
        );
        await sleep(retryMs);
      }
    }
    return [];
  }

  /** Reads a partition again from its first record. */
  startOver(partition: OwnedPartition): OwnedPartition {
    const { intake } = this.#run;
    intake.warn(startsOver(partition));
    const suspects = intake.facts.maxInHand;
    const { history, low = 0n } = partition;
    const whole = createOwnedPartition({ ...partition, start: low }, { history, suspects, state: "moving" });
    void this.move(whole);
    return whole;
  }

  async #withStarts(assignments: readonly Assignment[]): Promise<readonly Assignment[]> {
    const { settings, intake } = this.#run;
    const { client, groupId } = settings;
    const isOpen = ({ start, uncommitted }: Assignment): boolean =>
      uncommitted === true && (start === undefined || client.startsAt === "latest");
    if (!assignments.some(isOpen)) return assignments;
    return withStarts(
      { client, intake, session: await this.#session(), prefix: `kafka:${groupId}/` },
      assignments,
    );
  }

  /** Rejects if the database or a broker must answer first. */
  async #findStarts(assignments: readonly Assignment[], as: TakeAs): Promise<readonly OwnedPartition[]> {
    const { settings, intake } = this.#run;
    const logOf = (partition: TopicPartition): string => logName(settings.groupId, partition);
    const begins = new Map<string, bigint>();
    await Promise.all(
      assignments.map(async (assignment) => {
        const begin = assignment.start ?? (await this.#endIfEmpty(assignment));
        if (begin !== undefined) begins.set(logOf(assignment), begin);
      }),
    );
    const asked = intake.knownLogs?.(assignments.map(logOf), begins);
    // The other members of the group wait for this, so do not wait for the database if the group has its offsets.
    const mustWait = as !== "new" || assignments.some(({ uncommitted }) => uncommitted);
    const { history, notes } = (await (mustWait ? asked : asked?.catch(() => undefined))) ?? {};
    const unknown = assignments.filter(
      (one) => notes?.has(logOf(one)) === false && !one.uncommitted && (one.start ?? 0n) > 0n,
    );
    if (unknown.length > 0) intake.warn(readBefore(unknown));
    const taken = await Promise.all(
      assignments.map(async (assignment) => {
        const note = notes?.get(logOf(assignment));
        // The last owner may have died with this many messages in hand.
        const suspects = note === undefined && assignment.start === undefined ? 0 : intake.facts.maxInHand;
        const facts = { history, suspects };
        if (note !== undefined && assignment.uncommitted)
          return this.#startAtSettled(assignment, note, facts);
        if (note !== undefined && (as === "read" || note.history !== history))
          return this.#startBehind(assignment, note, { ...facts, as });
        if (!assignment.uncommitted) void this.#check(assignment, note);
        // With the old note, so that it is renewed although no new record may come.
        const isAhead =
          note !== undefined && assignment.start !== undefined && assignment.start > note.offset;
        const log = createPartitionLog(assignment.start, isAhead ? note : undefined);
        return createOwnedPartition(assignment, { ...facts, log });
      }),
    );
    for (const one of taken) if (one.suspects > 0) this.#limitSuspects(one).catch(ignore);
    const behind = taken.filter(
      ({ committed, log }, i) =>
        committed === undefined && (as === "read" || log.next() !== assignments[i]!.start),
    );
    if (behind.length > 0) {
      const places = behind.map((partition) => `${nameOf(partition)} from offset ${partition.log.next()}`);
      intake.warn(
        "Another database server has taken over, or a backup was restored, or the server was restarted. The last commits may be " +
          `missing, so these partitions are read again: ${showList(places)}.`,
      );
    }
    return taken;
  }

  /**
   * No earlier owner has had the records that are written from now on. Each suspect costs a write, and a slow partition would otherwise
   * need days to get past them.
   */
  async #limitSuspects(partition: OwnedPartition): Promise<void> {
    const { low, high } = await this.#watermarks(partition);
    partition.suspects = Math.min(partition.suspects, Number(high - (partition.log.next() ?? low)));
  }

  /** If a partition has no record yet, any client begins with its first one. */
  async #endIfEmpty(partition: TopicPartition): Promise<bigint | undefined> {
    const found = await this.#watermarks(partition).catch(() => undefined);
    return found !== undefined && found.low === found.high ? found.high : undefined;
  }

  /**
   * If the group has no offset, reading starts at the last settled record, if the log still has it, or else at the first
   * record. So no record is skipped, whatever the client does with a new group.
   */
  async #startAtSettled(
    assignment: Assignment,
    known: SettledNote,
    facts: Partial<OwnedPartition>,
  ): Promise<OwnedPartition> {
    const { low, high } = await this.#watermarks(assignment);
    const next = known.offset + 1n;
    // Nothing was settled when this was noted.
    if (known.digest === "" && next >= low && next <= high)
      return createOwnedPartition({ ...assignment, start: next }, facts);
    if (known.offset >= low && known.offset < high)
      return createOwnedPartition({ ...assignment, start: known.offset }, { ...facts, known, low });
    this.#run.intake.warn(startsOver(assignment));
    return createOwnedPartition({ ...assignment, start: low }, facts);
  }

  /**
   * Another database server has taken over, and may lack what was settled after the last note that it has. Ids tell what it
   * does have.
   */
  async #startBehind(
    { start, ...partition }: Assignment,
    note: SettledNote,
    { as, ...facts }: Partial<OwnedPartition> & { readonly as: TakeAs },
  ): Promise<OwnedPartition> {
    const { low, high } = await this.#watermarks(partition);
    const { next = note.offset + 1n } = note;
    const wanted = as === "read" || start === undefined || next < start ? next : start;
    // A log that ends before the note is another one: the topic was created again.
    const from = wanted < low || next > high ? low : wanted;
    if (wanted < low) {
      this.#run.intake.warn(
        `${nameOf(partition)} starts at offset ${low}: the records from ${wanted} on were deleted, and the database may not have them.`,
      );
    }
    // Noted again although no new record may come, so that no later process reads this again.
    const log = createPartitionLog(from, next > high || from <= note.offset ? undefined : note);
    return createOwnedPartition({ ...partition, start: from }, { ...facts, log, committed: undefined });
  }

  async #watermarks(partition: TopicPartition): Promise<Watermarks> {
    return (await this.#session()).watermarks(partition);
  }

  /** A client may assign partitions a moment before it has finished connecting. */
  async #session(): Promise<KafkaSession> {
    if (this.#run.session === undefined) await sleep(seekAgainMs);
    const { session } = this.#run;
    if (session === undefined) throw new Error("The client is not connected yet.");
    return session;
  }

  /** Warns if the log does not contain the group's offset, or if someone set the group back. */
  async #check({ start, ...partition }: Assignment, settled: SettledNote | undefined): Promise<void> {
    const { settings, intake } = this.#run;
    if (start === undefined) return;
    const name = nameOf(partition);
    if (settled !== undefined && start + BigInt(settings.maxAhead) < settled.offset) {
      intake.warn(
        `${name} is read again from offset ${start}, the group's offset. Everything up to ${settled.offset} was settled before.`,
      );
    }
    try {
      const { low, high } = await this.#watermarksWithRetries(partition);
      if (start < low) {
        intake.warn(
          `${name} starts at offset ${low}, and the group was at ${start}: the records between were deleted before they were handled.`,
        );
      }
      if (start > high) {
        intake.warn(
          `${name} ends at offset ${high}, and the group was at ${start}: the topic was created again, or has lost its last records.`,
        );
      }
    } catch (error) {
      if (!this.#run.stopped)
        intake.warn(
          `${name}: could not check that offset ${start} still exists: ${errorToLog(error)}`,
          error,
        );
    }
  }

  /** A partition has no leader for a moment after it was created or moved. */
  async #watermarksWithRetries(partition: TopicPartition): Promise<Watermarks> {
    for (let tries = 1; ; tries++) {
      try {
        return await this.#watermarks(partition);
      } catch (error) {
        if (tries === maxChecks) throw error;
        await sleep(seekAgainMs * tries);
        if (this.#run.stopped) throw error;
      }
    }
  }

  /** Moves the client to where a partition starts. Drops records that still arrive from the old position. */
  async move(moving: OwnedPartition): Promise<void> {
    const { topic, partition, log } = moving;
    const offset = log.next() ?? 0n;
    for (let tries = 1; moving.state === "moving" && !this.#run.stopped; tries++) {
      try {
        await this.#run.session?.seek({ topic, partition, offset });
        // It may have been taken away meanwhile.
        if (moving.state === "moving") moving.state = "open";
      } catch (error) {
        const text = `${nameOf(moving)} cannot be read again from offset ${offset}: ${errorToLog(error)}`;
        if (tries === maxSeeks)
          return this.#run.intake.end(new InboxError("source-failed", text, { cause: error }));
        // The client may not have begun to read a partition that was assigned a moment ago.
        await sleep(seekAgainMs);
      }
    }
  }
}

const startsOver = (partition: TopicPartition): string =>
  `The group has lost its offset of ${nameOf(partition)}, and the last settled record is not there: ` +
  "the topic was created again, or its old records were deleted. It is read from its first record. Records that were applied before are duplicates.";

/** The error if the log of a partition with a cursor does not contain the last applied record. */
export const unknownLog = (partition: TopicPartition): InboxError =>
  new InboxError(
    "log-changed",
    `${nameOf(partition)} does not contain the last applied record: the topic was deleted and created again. ` +
      `Set its new id: offsets({ topicIds: { "${partition.topic}": "…" } }). kafka-topics.sh --describe prints it as TopicId.`,
  );
