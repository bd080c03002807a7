import type { Item } from "../item.ts";
import { OldestFirst } from "./oldest-first.ts";

/** A message, and its place among all that have arrived. */
export interface Queued {
  readonly item: Item;
  readonly place: number;
  readonly line: Line;
}

/** The queued messages of one key, or one message without a key. */
export interface Line {
  readonly key: string | undefined;
  queue: Queued[];
  /** Called when no message of the line runs, for messages that go first. */
  readonly again: (() => readonly Item[])[];
  /** `free`: among the lines that a lane may take. `taken`: a lane has it. */
  state: "new" | "free" | "taken" | "forgotten";
  /** The place of its first message when it became free. */
  place: number;
}

/**
 * Queues messages by key. A line has one lane at a time, and the free line with the oldest message comes first. Messages from the waiting
 * queue do not wait behind the backlog of the source, because their keys may be parked. If both have a backlog, they take equal turns.
 */
export class KeyLines {
  readonly #byKey = new Map<string, Line>();
  #free = new OldestFirst<Line>();
  /** The last numbers that new and stored messages got. Each keeps up with the lanes, so neither can save up turns. */
  #arrived = 0;
  #stored = 0;
  /** How many stored messages have come since a lane last took a line. They stay together, so that they can share transactions. */
  #inTurn = 0;
  /** The highest place that a lane has taken. */
  #reached = 0;
  #size = 0;

  /** How many lines there are, free or taken. */
  get size(): number {
    return this.#size;
  }

  /** The first message of the line that `take` returns next. */
  get next(): Queued | undefined {
    return this.#free.first?.queue[0];
  }

  add(item: Item): void {
    const line = this.#lineOf(item.order);
    if (item.pending !== undefined) return this.#addStored(item, line);
    this.#arrived = Math.max(this.#arrived, this.#reached) + 1;
    const queued = { item, place: this.#arrived, line };
    // Most lines have one message. A push would reserve room for 17.
    if (line.queue.length === 0) line.queue = [queued];
    else line.queue.push(queued);
    if (line.state === "new") this.free(line);
  }

  #addStored(item: Item, line: Line): void {
    if (this.#inTurn === 0)
      this.#stored = Math.max(this.#stored, Math.floor(this.#free.first?.place ?? this.#reached));
    // The places of a turn lie between those of two new messages.
    const place = this.#stored - this.#inTurn - 1 / (this.#inTurn + 2);
    this.#stored++;
    this.#inTurn++;
    const at = line.queue.findLastIndex((queued) => queued.item.pending !== undefined) + 1;
    line.queue.splice(at, 0, { item, place, line });
    if (line.state === "new") this.free(line);
    else if (line.state === "free" && place < line.place) {
      line.place = place;
      this.#free.promote(line);
    }
  }

  /** See `Lanes.again`. */
  again(key: string, take: () => readonly Item[]): void {
    const line = this.#lineOf(key);
    line.again.push(take);
    if (line.state !== "taken") this.free(line);
  }

  /** Takes the first free line. There must be one. */
  take(): Line {
    const first = this.#free.take();
    first.state = "taken";
    this.#inTurn = 0;
    this.#reached = Math.max(this.#reached, Math.floor(first.place));
    return first;
  }

  /** Lets a lane take the line, or forgets it if it is empty. */
  free(line: Line): void {
    if (line.again.length > 0) {
      const first = line.again.splice(0).flatMap((take) => take());
      line.queue = [...first.map((item) => ({ item, place: 0, line })), ...line.queue];
    }
    if (line.state === "free") return;
    if (line.queue.length === 0) return this.#forget(line);
    line.state = "free";
    line.place = line.queue[0]!.place;
    this.#free.add(line);
  }

  /** Takes out all queued messages, in order. */
  clear(): Item[] {
    const free = this.#free.all();
    const queued = [...free, ...this.#byKey.values()].flatMap((line) => line.queue.splice(0));
    for (const line of free) this.#forget(line);
    this.#free = new OldestFirst();
    return queued.sort((a, b) => a.place - b.place).map(({ item }) => item);
  }

  #lineOf(key: string | undefined): Line {
    const known = key === undefined ? undefined : this.#byKey.get(key);
    if (known !== undefined) return known;
    const line: Line = { key, queue: [], again: [], state: "new", place: 0 };
    if (key !== undefined) this.#byKey.set(key, line);
    this.#size++;
    return line;
  }

  #forget(line: Line): void {
    line.state = "forgotten";
    if (line.key !== undefined) this.#byKey.delete(line.key);
    this.#size--;
  }
}
