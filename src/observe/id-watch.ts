import type { Outcome } from "../message/outcome.ts";
import type { Message } from "../message/message.ts";
import { madeOf, type MadeOf } from "./made-of.ts";

/** What can be wrong with the ids of a producer. The doctor has a finding for each. */
export type IdFault = MadeOf | "ids-changing" | "ids-missing" | "duplicates-stopped";

/** What is looked at of a message. */
export interface Watched {
  readonly message: Message;
  /** Of its identity. */
  readonly digest: string;
  /** Of its payload. */
  readonly fingerprint: { readonly digest: string };
  /** The broker delivered it again. That says nothing about the producer. */
  readonly redelivered: boolean;
}

/** Called when a fault is certain enough, and then for each message that shows it again. */
export type OnIdFault = (fault: IdFault, producer: string, messages: number) => void;

/** What is usual for a producer, in a form that can be stored. The fields are those of `ProducerIds`. */
export interface UsualIds {
  readonly producer: string;
  readonly copies: number;
  readonly times: number;
  readonly messages: number;
  readonly repeats: { readonly count: number; readonly of: number; readonly ms: number };
}

const maxProducers = 100;
const maxPayloads = 2_000;
/** Producers send again within minutes. An event that comes every hour is not a copy. */
const rememberMs = 300_000;
const maxHalvings = 16;
/** The most messages that are looked at closely, so that this takes a thousandth of the time at most. */
const maxSampled = 2_000;
const sampledMs = 10_000;
/** So many ids in a row that are made of the same are no accident. */
const enoughInARow = 20;
/** After so many messages, the rate of those without an id counts as usual. */
const usualAfter = 1_000;

/** How many of the messages since some time are special. */
class Share {
  readonly #since: number;
  /** For the sum of earlier times. A second more, because hundreds of messages can come at once. */
  #ms = 1_000;
  count = 0;
  of = 0;
  told = 0;

  constructor(since: number) {
    this.#since = since;
  }

  add(other: Share, now: number): void {
    this.count += other.count;
    this.of += other.of;
    this.#ms += now - other.#since;
  }

  /**
   * Whether there are at least ten, and ten times as many as usual: among the messages, and in the same time. At night there are fewer
   * messages, so what comes every minute is a larger part of them.
   */
  hasRisen(usual: Share, now: number): boolean {
    const most = 10 * (usual.count + 1);
    return (
      this.count >= 10 &&
      this.count * usual.of >= most * this.of &&
      this.count * usual.#ms >= most * (now - this.#since)
    );
  }

  sums(): UsualIds["repeats"] {
    return { count: this.count, of: this.of, ms: this.#ms };
  }

  addSums({ count, of, ms }: UsualIds["repeats"]): void {
    this.count += count;
    this.of += of;
    this.#ms += ms;
  }

  untold(): number {
    const more = this.count - this.told;
    this.told = this.count;
    return more;
  }
}

/** What is known about the ids of a producer. */
class ProducerIds {
  /** All copies with the same id. */
  copies = 0;
  /** How often such copies came, because many in a row have one cause, and among how many new messages. */
  times = 0;
  messages = 0;
  /** New messages since the last such copy. */
  newMessages = 0;
  /** Payloads that came again under another id, of all that are remembered: until the last such copy, and since then. */
  readonly usualRepeats: Share;
  repeats: Share;
  madeOf: MadeOf | undefined;
  inARow = 0;

  constructor(now: number) {
    this.usualRepeats = new Share(now);
    this.repeats = new Share(now);
  }

  learn(usual: UsualIds | undefined): void {
    if (usual === undefined) return;
    this.copies += usual.copies;
    this.times += usual.times;
    this.messages += usual.messages;
    this.usualRepeats.addSums(usual.repeats);
  }

  copied(now: number): void {
    this.copies++;
    if (this.newMessages === 0) return;
    this.times++;
    this.messages += this.newMessages;
    this.newMessages = 0;
    this.usualRepeats.add(this.repeats, now);
    this.repeats = new Share(now);
  }

  /**
   * Whether copies now come under new ids: payloads come again under new ids, ten times as often as before. Equal payloads alone say
   * nothing, because there can be two payments of 5 to one account. So copies with the same id must be missing: by what was usual, they
   * should have come ten times since the last one. Or much of it is sent again, as it was before.
   */
  isChanging(now: number): boolean {
    const missed = (this.times * this.newMessages) / this.messages;
    const isUsual = this.times >= 10 && missed >= 10;
    const isMuch =
      this.copies >= 10 && this.copies * 3 >= this.messages && this.repeats.count * 3 >= this.repeats.of;
    return (isUsual || isMuch) && this.repeats.hasRisen(this.usualRepeats, now);
  }
}

interface Payload {
  /** The identity of the message that brought it first. */
  readonly identity: string;
  /** When it last came. */
  at: number;
  repeated: boolean;
}

/**
 * Watches whether producers keep their part of the contract: every copy of a message has the same id. It remembers up to 2,000
 * payloads by their fingerprints, for five minutes. If more come, it takes a sample.
 */
export class IdWatch {
  readonly #onFault: OnIdFault;
  readonly #now: () => number;
  readonly #producers = new Map<string, ProducerIds>();
  /** From earlier processes. */
  #learned: readonly UsualIds[] = [];
  /** The oldest first. */
  readonly #payloads = new Map<string, Payload>();
  /** Payloads are in the sample if their fingerprint, in hex, is below this. */
  #below = "g";
  #halvings = 0;
  /** Messages in the sample, since this time. */
  #sampled = 0;
  #sampledSince = 0;
  readonly #usualMissing: Share;
  #missing: Share;

  constructor(onFault: OnIdFault, now: () => number = Date.now) {
    this.#onFault = onFault;
    this.#now = now;
    this.#usualMissing = new Share(now());
    this.#missing = new Share(now());
  }

  /** Takes each message that came from outside, with its outcome. */
  saw(one: Watched, outcome: Outcome): void {
    const isCopy = outcome === "duplicate";
    if (!isCopy && outcome !== "applied" && outcome !== "stored") return;
    this.#count(0);
    const { producer } = one.message;
    let ids = this.#producers.get(producer);
    if (ids === undefined) {
      if (this.#producers.size >= maxProducers) return;
      this.#producers.set(producer, (ids = new ProducerIds(this.#now())));
      ids.learn(this.#learned.find((usual) => usual.producer === producer));
    }
    if (!isCopy) this.#sawNew(one, ids);
    else if (!one.redelivered) ids.copied(this.#now());
  }

  /** Takes what `usual` returned in an earlier process. Call it once. */
  learn(list: readonly UsualIds[]): void {
    this.#learned = list;
    for (const usual of list) this.#producers.get(usual.producer)?.learn(usual);
  }

  /** What is usual for the producers that send copies. */
  usual(): readonly UsualIds[] {
    const own = [...this.#producers].flatMap(([producer, { copies, times, messages, usualRepeats }]) =>
      times === 0 ? [] : { producer, copies, times, messages, repeats: usualRepeats.sums() },
    );
    return [...own, ...this.#learned.filter(({ producer }) => !this.#producers.has(producer))].slice(
      0,
      maxProducers,
    );
  }

  /** Takes a message without a valid id. */
  sawNoId(): void {
    this.#count(1);
    if (this.#missing.hasRisen(this.#usualMissing, this.#now()))
      this.#onFault("ids-missing", "unknown", this.#missing.untold());
  }

  #count(missing: 0 | 1): void {
    if (this.#missing.of >= usualAfter) {
      const now = this.#now();
      if (!this.#missing.hasRisen(this.#usualMissing, now)) this.#usualMissing.add(this.#missing, now);
      this.#missing = new Share(now);
    }
    this.#missing.of++;
    this.#missing.count += missing;
  }

  #sawNew(one: Watched, ids: ProducerIds): void {
    ids.newMessages++;
    const { digest } = one.fingerprint;
    // There is nothing to compare in messages without a payload.
    if (digest === "" || digest >= this.#below) return;
    const { message } = one;
    const now = this.#now();
    this.#adaptSample(now);
    this.#lookAtId(message, ids, now);
    ids.repeats.of++;
    const name = [digest, message.tenant, message.producer, message.type, message.key].join("\0");
    const known = this.#payloads.get(name);
    const isKnown = known !== undefined && now - known.at <= rememberMs;
    const payload = isKnown ? known : { identity: one.digest, at: now, repeated: false };
    payload.at = now;
    this.#payloads.delete(name);
    this.#payloads.set(name, payload);
    if (payload.identity === one.digest) {
      // A copy of a message that is stored, and not applied yet.
      if (isKnown && !one.redelivered) ids.copied(now);
    } else if (!payload.repeated) {
      // Counted once, because some payloads come every minute: a signal that a service is alive.
      payload.repeated = true;
      ids.repeats.count++;
      if (ids.isChanging(now)) this.#onFault("ids-changing", message.producer, ids.repeats.untold());
    }
  }

  #lookAtId(message: Message, ids: ProducerIds, now: number): void {
    // Hashing is slow. After many good ids, only one in 16 is looked at, until one is not good.
    if (ids.madeOf === undefined && ids.inARow >= 100 && ids.inARow % 16 !== 0) return void ids.inARow++;
    const made = madeOf(message, now);
    ids.inARow = made === ids.madeOf ? ids.inARow + 1 : 1;
    ids.madeOf = made;
    if (made !== undefined && ids.inARow >= enoughInARow)
      this.#onFault(made, message.producer, ids.inARow === enoughInARow ? enoughInARow : 1);
  }

  /** Makes the sample smaller if there is too much in it, and larger if there is little. Each payload is in it always or never. */
  #adaptSample(now: number): void {
    this.#sampled++;
    const isOver = now - this.#sampledSince > sampledMs;
    const isFull = this.#sampled > maxSampled || this.#payloads.size >= maxPayloads;
    if (!isOver && !isFull) return;
    for (const [name, { at }] of this.#payloads) {
      if (now - at <= rememberMs) break;
      this.#payloads.delete(name);
    }
    const { size } = this.#payloads;
    if (this.#sampled > maxSampled || size >= maxPayloads) this.#halvings++;
    else if (this.#sampled < maxSampled / 4 && size < maxPayloads / 4) this.#halvings--;
    this.#halvings = Math.min(maxHalvings, Math.max(0, this.#halvings));
    this.#sampled = 0;
    this.#sampledSince = now;
    this.#below = this.#halvings === 0 ? "g" : (2 ** (20 - this.#halvings)).toString(16).padStart(5, "0");
    for (const name of this.#payloads.keys()) {
      if (name >= this.#below || this.#payloads.size >= maxPayloads) this.#payloads.delete(name);
    }
  }
}
