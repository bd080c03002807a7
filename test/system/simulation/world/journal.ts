import type { EffectResult, ReplaceAnswer } from "transactional-inbox";
import type { PromiseName } from "../check/promises.ts";
import { now, type Body, type EffectBody } from "../protocol.ts";
import type { Way } from "../setup.ts";

/** One payload that the producer sent, however often. Times come from `now`. */
export interface Sent {
  readonly text: string;
  readonly body: Body;
  readonly way: Way;
  /** `conflict`: a second payload for an id. `nameless`: its id is missing. */
  readonly role: "original" | "conflict" | "nameless";
  readonly sentAt: number;
  /** The processes that got it. */
  readonly deliveredTo: Set<number>;
  /** Whether a request with it has got a 5xx status or no answer. */
  wasTurnedAway?: boolean;
  /** Whether its sender has given up, until someone sends it again. */
  isAbandoned?: boolean;
  /** The failures that a sender which gives up got. */
  refusals?: readonly Refusal[];
  /** Whether its sender has given up for good, after a route has verified it. */
  isLeftToUs?: boolean;
  /** Whether a route with `keepFailed: false` has responded that it will never apply it. */
  isDeclined?: boolean;
  /** The id that an operator gave to a conflict. */
  repairedAs?: string;
  /** The schema in which the operator did that. */
  repairedIn?: string;
  /** When an operator first decided about it. */
  decidedAt?: number;
  firstDeliveredAt?: number;
  acknowledgedAt?: number;
  lastAcknowledgedAt?: number;
  /** When the delivery arrived that was acknowledged first. */
  takenAt?: number;
  /** What an operator decided last, if that changed what is to be applied. */
  decision?: { readonly kind: "discard" } | { readonly kind: "repair"; readonly amount: number };
}

/** A request that a process has answered with a failure. */
export interface Refusal {
  readonly process: number;
  readonly status: number;
  readonly from: number;
  readonly to: number;
}

/** One call of a destination, as the destination saw it. */
export interface Call {
  readonly effect: EffectBody;
  /** Its `Idempotency-Key`. */
  readonly key: string;
  readonly process: number;
  readonly at: number;
  /** What the destination answered, or 0 if it did not. */
  readonly status: number;
  /** Whether the destination carried the effect out, whatever it answered. */
  readonly arrived: boolean;
}

/** Something that happened to the service, and that can explain what a check finds: see check/excuses.ts. */
export interface Event {
  /**
   * `kill` comes from outside, `crash` from a message, and `stop` from SIGTERM. In a `stall`, the machine was too slow for a lease.
   * With a `busy pool`, no process gets a connection.
   * A message is `unreadable` if the registry lacks its schema, `quarantined` if it went there itself, and `late` if a copy did as late.
   * An operator makes a `decision` about a message in quarantine. A `request` with a message lasts until its answer. After a 500, or a refusal, it counts as never made.
   * An effect gets a `retry` or a replacement, or its `removal` by a discard or a cancellation. A replay has `outlived` its retention.
   */
  readonly kind:
    | "kill"
    | "crash"
    | "stop"
    | "stall"
    | "freeze"
    | "busy pool"
    | "cut"
    | "broker"
    | "partitions"
    | "days"
    | "forget"
    | "hurry"
    | "unreadable"
    | "quarantined"
    | "late"
    | "decision"
    | "request"
    | "retry"
    | "removal"
    | "outlived";
  /** Missing if it hit all processes. */
  readonly process?: number;
  /** The id of the one message that it hit or that caused the crash, or the name of the one effect or replay. */
  readonly subject?: string;
  /** The key of that message, or the line in which that effect waits: see `lineOf`. */
  readonly line?: string;
  readonly from: number;
  to: number;
  /** How far the database's clock jumped. */
  readonly jumpMs?: number;
  /** Ids of messages that were sent before this time, in milliseconds since 1970, may be deleted from now on. */
  forgetsBefore?: number;
}

/** A promise that was broken. */
export interface Violation {
  readonly promise: string;
  /** The message that it is about, if there is one. */
  readonly id?: string | undefined;
  readonly detail: string;
}

/** A line of the history. */
export interface Line {
  readonly atMs: number;
  readonly id: string | undefined;
  text: string;
}

/** All that happened, as seen from outside the product. */
export class Journal {
  readonly sent = new Map<string, Sent>();
  readonly calls: Call[] = [];
  /** When the operator first resent each effect, by its name. */
  readonly resentAt = new Map<string, number>();
  /** Effects that the application requested itself. */
  readonly requested: EffectBody[] = [];
  /** The reminders that it has requested, each with the messages of its key that were acknowledged and not booked then. */
  readonly reminders: { id: string; dueAt: number; earlier: readonly string[] }[] = [];
  /** What the result route must get for each payout. `undefined`: nothing, because it has no fate yet. */
  readonly payouts = new Map<string, string | undefined>();
  /** The `endName` of each time that an effect has gone to quarantine or expired, by the row that tells of it. */
  readonly ends = new Map<string, string>();
  /** The messages after which it has named an effect. */
  readonly namedByWeb = new Set<string>();
  /** The cancellations and replacements that were committed. */
  readonly changes: {
    effect: EffectBody;
    kind: "cancel" | "replace";
    answer: ReplaceAnswer;
  }[] = [];
  /** When relays began their calls, if the destinations are functions. */
  readonly begun: { destination: string; tenant: string; process: number; at: number }[] = [];
  /** The names of effects that an operator discarded. */
  readonly discardedEffects = new Set<string>();
  /** The names of effects that an operator settled as arrived. */
  readonly settledEffects = new Set<string>();
  /** How often the handler of each message failed, and when. */
  readonly failed = new Map<string, number>();
  readonly failures: { id: string; way: Way; process: number; at: number }[] = [];
  /** The scheduled calls in which a message failed, and when they said that the next work is due. */
  readonly dueTimes: { process: number; from: number; to: number; inMs: number | undefined }[] = [];
  /** How many scheduled calls have ended. */
  scheduledCalls = 0;
  /** When a handler last began, for each message that asks for a long wait. */
  readonly lastBegun = new Map<string, number>();
  /** The names of delayed effects whose day has come. */
  readonly matured = new Set<string>();
  /** What the product last said about each effect. */
  readonly outcomes = new Map<string, EffectResult["outcome"]>();
  readonly events: Event[] = [];
  /** The kinds of steps that were possible, and the promises that were put to the test. */
  readonly stepsDone = new Set<string>();
  readonly tested = new Set<string>();
  /** Each process and way in which a handler was broken, once for each time that it broke. */
  readonly outages = new Set<string>();
  /** The sound messages that went to quarantine because their attempts were used up. */
  readonly exhausted = new Set<string>();
  /** The messages that went to quarantine while the operator gave up on what had failed. */
  readonly givenUpOn = new Set<string>();
  /** The processes of the release before the upgrade. */
  readonly oldProcesses = new Set<number>();
  readonly violations: Violation[] = [];
  readonly lines: Line[] = [];
  readonly kills = { process: 0, server: 0, broker: 0 };
  deliveries = 0;
  deletedIds = 0;
  readonly #begun = now();

  /** Adds a line to the history. A line with an id is shown only if that message broke a promise. */
  note(text: string, id?: string): Line {
    const line = { atMs: now() - this.#begun, id, text };
    this.lines.push(line);
    return line;
  }

  violate(promise: string, detail: string, id?: string): void {
    this.violations.push({ promise, id, detail });
  }

  /** Call it only where the promise could be broken, because it then counts as put to the test. */
  expect(promise: PromiseName, isKept: boolean, detail: string, id?: string): void {
    this.tested.add(promise);
    if (!isKept) this.violate(promise, detail, id);
  }

  /** Records an event. It is over at once, unless it has a `to`. */
  record(event: Omit<Event, "from" | "to"> & Partial<Event>): Event {
    const recorded = { from: now(), to: now(), ...event };
    this.events.push(recorded);
    return recorded;
  }

  /** Records an event that lasts while `cause` runs, and for as long as the service may take to notice it. */
  async during<Result>(event: Omit<Event, "from" | "to">, cause: () => Promise<Result>): Promise<Result> {
    const recorded = this.record({ ...event, to: Infinity });
    try {
      return await cause();
    } finally {
      recorded.to = now() + 3_000;
    }
  }

  /** How far the database's clock had jumped by this time. */
  jumpedMs(at = Infinity): number {
    return this.events.reduce((sum, { from, jumpMs = 0 }) => (from <= at ? sum + jumpMs : sum), 0);
  }

  originals(): Sent[] {
    return [...this.sent.values()].filter(({ role }) => role === "original");
  }

  /** The first payload that was sent with this id. */
  original(id: string): Sent | undefined {
    return this.originals().find(({ body }) => body.id === id);
  }

  delivered(text: string, at: number, process: number): void {
    const sent = this.sent.get(text)!;
    this.deliveries++;
    sent.deliveredTo.add(process);
    sent.firstDeliveredAt = Math.min(at, sent.firstDeliveredAt ?? at);
    this.note(`${sent.role} ${sent.body.id} delivered to process ${process}`, sent.body.id);
  }

  acknowledged(text: string, at: number, deliveredAt: number): void {
    const sent = this.sent.get(text)!;
    sent.acknowledgedAt = Math.min(at, sent.acknowledgedAt ?? at);
    sent.lastAcknowledgedAt = Math.max(at, sent.lastAcknowledgedAt ?? at);
    sent.takenAt ??= deliveredAt;
    this.note(`${sent.role} ${sent.body.id} acknowledged`, sent.body.id);
  }
}

/** Tells effects apart by what they mean, whatever id the product gives them. */
export const effectName = ({ by, of, destination }: Pick<EffectBody, "by" | "of" | "destination">): string =>
  `${destination} for ${of} by ${by}`;
