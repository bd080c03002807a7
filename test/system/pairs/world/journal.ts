// What was sent, answered and run in one case. A counter orders all of it, so that no judgement depends on a clock.
import type { Message } from "transactional-inbox";
import type { EventName } from "../lists/events.ts";
import type { JoinedClient } from "./joined-client.ts";

export const tenant = "1";

/** Most letters are `paid`. A release can break `updated`, and the last two call an outside service. */
export const types = ["paid", "updated", "shipped", "viewed"] as const;

/** A message, as its sender wrote it. */
export interface Letter {
  readonly id: string;
  readonly key: string;
  /** Missing for the usual tenant. */
  readonly tenant?: string | undefined;
  readonly type: (typeof types)[number];
  /** Grows with each letter. */
  readonly version: number;
  readonly seconds: number;
  /** Stands for personal data. Each error about the letter quotes it. */
  readonly marker: string;
  /**
   * `flaky` fails once, and `stubborn` until the phase `repeats`. A route ignores a `refund` at first. The cleanup deletes what is `old`.
   * `extra` letters are sent as needed, so their number varies. A `faulty` letter needs a repair. A `series` belongs to a partial failure.
   */
  readonly trait:
    "plain" | "flaky" | "stubborn" | "large" | "refund" | "erases" | "old" | "extra" | "faulty" | "series";
}

export interface Answer {
  /** The HTTP status, the outcome or the settlement. */
  readonly status: string;
  /** Whether the sender is told not to send it again. */
  readonly isTaken: boolean;
  readonly saysApplied: boolean;
  readonly body?: string;
}

export const unreachable: Answer = { status: "unreachable", isTaken: false, saysApplied: false };

export type Phase = "before" | "during" | "after" | "repeats" | "settled";

export interface Delivery {
  readonly letter: Letter;
  /** The letter's type, as its sender encodes it. */
  readonly type: string;
  readonly phase: Phase;
  readonly sentAt: number;
  /** When it was sent, by `Journal.seconds`. */
  readonly seconds: number;
  /** `Infinity` until the answer comes. */
  answeredAt: number;
  answer?: Answer;
  waitedSeconds?: number;
  request?: Request;
}

/** One call of a handler. */
export interface Run {
  readonly letter: Letter;
  readonly at: number;
  /** `live`, or the name of a correction. */
  readonly by: string;
  readonly phase: Phase;
  readonly consumer: string;
  readonly isFirst: boolean;
  readonly request: Request | undefined;
  /** The joined client of its replica, if it has one. */
  readonly client: JoinedClient | undefined;
  /** Missing if the handler did its work, or met an error of the database. */
  end?:
    | "failed"
    | "broken"
    | "broken type"
    | "unavailable"
    | "refused"
    | "refused for good"
    | "delayed"
    | "ignored"
    | "cut off";
}

/** A row that a handler has committed. */
export interface Booking extends Pick<Run, "at" | "by">, Pick<Letter, "id" | "key"> {
  /** The status and the body of the handler's `Response`, or empty. */
  readonly answer: string;
  /** How many bookings of its key the handler saw. */
  readonly seen: number;
}

/** An effect that the destination has confirmed. */
export interface Arrival {
  readonly id: string;
  readonly letter: Letter;
  readonly phase: Phase;
  /** All that a resend must keep. */
  readonly whole: string;
}

/** What a user can see, for `--against`: by subject, and then by the letter's id, or by "" for the whole case. */
export type Facts = Record<string, Record<string, readonly string[]>>;

export const markerOf = (customer = ""): string => `private-${customer}`;

export function letterIn(message: Message): Letter {
  return (message.json() as { letter: Letter }).letter;
}

export class Journal {
  readonly letters: Letter[] = [];
  readonly deliveries: Delivery[] = [];
  readonly runs: Run[] = [];
  /** For each call of an `afterCommit` callback, the `at` of its run. */
  readonly callbacks: number[] = [];
  /** The ids of the letters whose effect has arrived. */
  readonly effects = new Set<string>();
  readonly arrivals: Arrival[] = [];
  /** The ids of the effects that the operator cancels. */
  readonly wrongMails: string[] = [];
  /** The ids of the effects that have arrived with a new lifetime. */
  readonly renewed: string[] = [];
  /** For each key of the letters: one of them, and the tenant and key that its handler has seen. */
  readonly keys = new Map<string, Pick<Message, "tenant" | "key"> & { readonly letter: Letter }>();
  /** When each reminder was first requested, by its id. */
  readonly reminders = new Map<string, number>();
  /** The ids of the letters that were seen in quarantine. */
  readonly quarantined = new Set<string>();
  readonly spans: { readonly event: EventName; readonly from: number; to: number }[] = [];
  /** What the service has logged. */
  readonly log: string[] = [];
  /** All of it in words, for `--verbose`. */
  readonly story: string[] = [];
  readonly facts: Facts = {};
  phase: Phase = "before";
  readonly #began = performance.now();
  #count = 0;

  get seconds(): number {
    return (performance.now() - this.#began) / 1_000;
  }

  /** Adds a line to the story, and returns its place in the order. */
  note(text: string): number {
    this.story.push(`${this.seconds.toFixed(2).padStart(7)} ${text}`);
    return ++this.#count;
  }

  fact(subject: string, value: string | number, letter?: Letter): void {
    if (letter?.trait === "extra") return;
    const [values, id] = [(this.facts[subject] ??= {}), letter?.id ?? ""];
    values[id] = [...new Set([...(values[id] ?? []), String(value)])].sort();
  }

  enter(phase: Phase): void {
    this.phase = phase;
    this.note(`--- ${phase}`);
  }

  write(id: string, key: string, trait: Letter["trait"] = "plain", customer = "john"): Letter {
    const [version, seconds] = [this.letters.length + 1, Math.floor(Date.now() / 1_000)];
    this.letters.push({ id, key, type: "paid", version, seconds, marker: markerOf(customer), trait });
    return this.letters.at(-1)!;
  }

  /** Writes a letter of one key for each of these types. */
  writeSeries(key: string, series: readonly Letter["type"][]): readonly Letter[] {
    const { length } = this.letters.filter((one) => one.key === key);
    return series.map((type, n) =>
      Object.assign(this.write(`${key}${length + n + 1}`, key, "series"), { type }),
    );
  }

  /** Writes extra letters, each with its own key. */
  writeExtra(prefix: string, length: number): readonly Letter[] {
    const id = (): string => `${prefix}${this.letters.length}`;
    return Array.from({ length }, () => this.write(id(), id(), "extra"));
  }

  deliveriesOf({ id }: Letter): readonly Delivery[] {
    return this.deliveries.filter(({ letter }) => letter.id === id);
  }

  runsOf({ id }: Letter): readonly Run[] {
    return this.runs.filter(({ letter }) => letter.id === id);
  }

  /** The events that went on at some time between a delivery and its answer. */
  eventsAround({ sentAt, answeredAt }: Delivery): readonly EventName[] {
    return this.spans.filter(({ from, to }) => from < answeredAt && sentAt < to).map(({ event }) => event);
  }
}
