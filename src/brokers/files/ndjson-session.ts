import type { Delivery, Intake, Settlement } from "../../inbox/source.ts";
import { HandedOver } from "../handed-over.ts";
import type { Resume } from "./checkpoint.ts";
import { refuseForeign, type Input } from "./input.ts";
import { createLineSplitter, type Line } from "./line-splitter.ts";
import {
  createPositionKeeper,
  type Position,
  type PositionKeeper,
  type PositionKeeperOptions,
} from "./position-keeper.ts";
import type { LineReader } from "./read-line.ts";

/** Limits that only tests change. */
export interface NdjsonLimits {
  /** How many lines to hand over at once. */
  readonly maxBatch: number;
  /** How many lines may be in hand or wait for a retry before reading pauses. */
  readonly maxUnsettled: number;
  /** The same in bytes. A longer line is processed alone. */
  readonly maxUnsettledBytes: number;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
}

export interface SessionParts {
  readonly input: Input;
  readonly reader: LineReader;
  readonly intake: Intake;
  readonly resume: Resume;
  readonly maxLineBytes: number;
  readonly limits: NdjsonLimits;
  /** Where to save the position; `undefined` if it is not saved. */
  readonly saving: Pick<PositionKeeperOptions, "store" | "key" | "marks" | "onFailure"> | undefined;
}

/** How much of a line that is too long is kept. */
const keptBytes = 64 * 1024;

/** Reads one file or stream, from where an earlier run stopped to its end. */
export class NdjsonSession {
  readonly #parts: SessionParts;
  readonly #handedOver: HandedOver;
  readonly #keeper: PositionKeeper | undefined;
  #handedTo: number;
  /** A last line without a line feed. If the file grows, the line was not complete. */
  #openLine: { readonly start: number; readonly end: number } | undefined;
  #closed: Promise<void> | undefined;

  constructor(parts: SessionParts) {
    this.#parts = parts;
    const { input, intake, resume, limits, saving } = parts;
    this.#handedOver = new HandedOver(intake);
    this.#handedTo = resume.start;
    if (resume.openLine !== undefined) this.#openLine = { start: resume.openLine, end: resume.start };
    this.#keeper =
      saving && createPositionKeeper({ ...saving, input, now: limits.now, position: () => this.#position() });

    void this.#handedOver.endAfter(this.#readAll());
  }

  settle(settlements: readonly (readonly [Delivery, Settlement])[]): void {
    this.#handedOver.settle(settlements);
    this.#keeper?.saveIfDue();
  }

  progress(): { readonly settledTo: number; readonly handedTo: number; readonly unsettled: number } {
    const { settledTo, handedTo } = this.#position();
    return { settledTo, handedTo, unsettled: this.#handedOver.count };
  }

  stop(): void {
    this.#handedOver.stop();
    this.#parts.input.stop();
  }

  close(): Promise<void> {
    this.stop();
    return (this.#closed ??= this.#saveAndClose());
  }

  async #saveAndClose(): Promise<void> {
    try {
      await this.#keeper?.finish();
    } finally {
      await this.#parts.input.close();
    }
  }

  async #readAll(): Promise<void> {
    const { input, resume, maxLineBytes } = this.#parts;
    const splitter = createLineSplitter({ start: resume.start, maxLineBytes, keptBytes });
    let isFirst = resume.start === 0;
    for await (const chunk of input.chunks(resume.start)) {
      if (isFirst) refuseForeign(input, chunk);
      isFirst = false;
      await this.#handOver(splitter.push(chunk));
      if (this.#handedOver.stopped) return;
      // Also past blank lines.
      this.#handedTo = splitter.position();
    }
    const last = this.#handedOver.stopped ? undefined : splitter.finish();
    if (last !== undefined) {
      this.#openLine = last;
      await this.#handOver([last]);
    }
    await this.#until(() => this.#handedOver.count === 0);
  }

  async #handOver(lines: readonly Line[]): Promise<void> {
    const { reader, intake, resume, limits } = this.#parts;
    for (let at = 0; at < lines.length; at += limits.maxBatch) {
      const batch = lines.slice(at, at + limits.maxBatch);
      const { end } = batch.at(-1)!;
      await this.#until(() => this.#hasRoom());
      await this.#keeper?.allow(end);
      if (this.#handedOver.stopped) return;
      const deliveries = batch.flatMap((line) => {
        const place = { start: line.start, bytes: line.bytes.length };
        return this.#handedOver.add(place, reader.read(line), line.start < resume.handedTo);
      });
      this.#handedTo = end;
      this.#keeper?.saveIfDue();
      await intake.deliver(deliveries);
      if (this.#handedOver.stopped) return;
    }
  }

  #hasRoom(): boolean {
    const { maxUnsettled, maxUnsettledBytes } = this.#parts.limits;
    const { count, bytes } = this.#handedOver;
    return count === 0 || (count < maxUnsettled && bytes < maxUnsettledBytes);
  }

  #position(): Position {
    const handedTo = this.#handedTo;
    const settledTo = this.#handedOver.first() ?? handedTo;
    const openLine = settledTo === this.#openLine?.end ? this.#openLine.start : undefined;
    return { settledTo, handedTo, openLine };
  }

  /** Resolves when the condition holds, or the source is stopped. */
  async #until(condition: () => boolean): Promise<void> {
    while (!this.#handedOver.stopped && !condition()) await this.#handedOver.changed();
  }
}
