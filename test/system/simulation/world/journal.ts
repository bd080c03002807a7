import { now, type Body, type EffectBody } from "../protocol.ts";
import type { Way } from "../setup.ts";

/** One payload that the producer sent, however often. Times come from `now`. */
export interface Sent {
  readonly text: string;
  readonly body: Body;
  readonly way: Way;
  /** `conflict`: a second payload for an id. `nameless`: its id is missing. */
  readonly role: "original" | "conflict" | "nameless";
  firstDeliveredAt?: number;
  acknowledgedAt?: number;
  /** When the delivery arrived that was acknowledged first. */
  takenAt?: number;
  /** What an operator decided last, if that changed what is to be applied. */
  decision?:
    { readonly kind: "discard" } | { readonly kind: "repair"; readonly amount: number; isPurged?: true };
}

/** One call of a destination, as the destination saw it. */
export interface Call {
  readonly effect: EffectBody;
  /** Its `Idempotency-Key`. */
  readonly key: string;
  readonly process: number;
  readonly at: number;
  /** 200 if the destination took the effect, even if its answer never arrived. */
  readonly status: number;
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
  /** Effects that the application requested itself. */
  readonly requested: EffectBody[] = [];
  /** The names of effects that an operator discarded. */
  readonly discardedEffects = new Set<string>();
  /** The messages on which a handler threw an error. */
  readonly failed = new Set<string>();
  /** Each process and way in which a handler was broken, once for each time that it broke. */
  readonly outages = new Set<string>();
  /** The sound messages that went to quarantine because their attempts were used up. */
  readonly exhausted = new Set<string>();
  /** The processes of the release before the upgrade. Its faults are not judged. */
  readonly oldProcesses = new Set<number>();
  readonly violations: Violation[] = [];
  readonly lines: Line[] = [];
  /** The effects that were still waiting after a relay had run until drained. */
  readonly drained: EffectBody[] = [];
  /** The messages of which a copy went to quarantine as late. */
  readonly late = new Set<string>();
  /** The messages that went to quarantine themselves, and not as a second payload. */
  readonly quarantined = new Set<string>();
  readonly kills = { process: 0, server: 0, broker: 0 };
  /** How many processes have ended, for any reason. */
  deaths = 0;
  /** How often connections to the database were cut, or its server was killed. */
  cuts = 0;
  /** How often the machine was so slow that a lease may have ended. */
  stalls = 0;
  deliveries = 0;
  decisions = 0;
  /** How often the retention was made short, and how many ids were deleted then. */
  forgettings = 0;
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

  originals(): Sent[] {
    return [...this.sent.values()].filter(({ role }) => role === "original");
  }

  delivered(text: string, at: number, to: string): void {
    const sent = this.sent.get(text)!;
    this.deliveries++;
    sent.firstDeliveredAt = Math.min(at, sent.firstDeliveredAt ?? at);
    this.note(`${sent.role} ${sent.body.id} delivered to ${to}`, sent.body.id);
  }

  acknowledged(text: string, at: number, deliveredAt: number): void {
    const sent = this.sent.get(text)!;
    sent.acknowledgedAt ??= at;
    sent.takenAt ??= deliveredAt;
    this.note(`${sent.role} ${sent.body.id} acknowledged`, sent.body.id);
  }
}

/** Tells effects apart by what they mean, whatever id the product gives them. */
export const effectName = ({ by, of, destination }: Pick<EffectBody, "by" | "of" | "destination">): string =>
  `${destination} for ${of} by ${by}`;
