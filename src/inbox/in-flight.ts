import { InboxError } from "../errors.ts";
import { wholeDeliveryOf } from "../message/copies.ts";
import { hasSecondId } from "./claim/second-id.ts";
import { quarantineDoubtful } from "./failure/quarantine-doubtful.ts";
import type { Item } from "./item.ts";
import type { Copies, LaneContext } from "./lane-context.ts";
import type { Processed } from "./outcome.ts";
import { notBegun } from "./run/acknowledgements.ts";
import { settle } from "./settle.ts";
import { ignoring } from "./handlers/ignoring.ts";

type Begin = (item: Item) => void;

interface Follower {
  readonly item: Item;
  readonly begin: Begin;
}

/**
 * The messages that this process is working on. A second copy of one of them follows the first: it gets its
 * outcome after the first one's commit, and takes no connection.
 *
 * A stored message must not enter where a copy can end in the same queue. That copy is "stored" because of it,
 * and with this outcome the only body would be deleted.
 */
export class InFlight implements Copies {
  readonly #leaders = new Map<string, Item>();
  readonly #followers = new Map<string, Follower[]>();
  #enteredAs: WeakMap<Item, string> | undefined;

  /** Begins work on an item, unless a copy of it is being worked on. */
  enter(item: Item, begin: Begin): void {
    if (!this.#leaders.has(item.digest)) {
      this.#leaders.set(item.digest, item);
      return begin(item);
    }
    const followers = this.#followers.get(item.digest);
    if (followers === undefined) this.#followers.set(item.digest, [{ item, begin }]);
    else followers.push({ item, begin });
  }

  /** The copy of an item that is being worked on. */
  copyOf(item: Item): Item | undefined {
    return this.#leaders.get(item.digest);
  }

  /** Call it before an item takes another digest. Its copies go on following it. */
  keepPlace(item: Item): void {
    this.#enteredAs ??= new WeakMap();
    if (!this.#enteredAs.has(item)) this.#enteredAs.set(item, item.digest);
  }

  /** Answers the copies that followed this item, or begins work on them. */
  leave(context: LaneContext, leader: Item, processed: Processed): void {
    const digest = this.#enteredAs?.get(leader) ?? leader.digest;
    if (this.#leaders.get(digest) !== leader) return;
    this.#leaders.delete(digest);
    const followers = this.#followers.get(digest);
    if (followers === undefined) return;
    this.#followers.delete(digest);
    for (const { item, begin } of followers) {
      const answer = answerFor(context, item, { leader, processed });
      if (answer !== undefined) settle(context, item, answer);
      else if (isFloodedConflict(item, leader, processed) && ignoring(context, item) === false)
        void quarantineDoubtful(context, { item, doubt: "conflict" });
      else this.enter(item, begin);
    }
  }
}

/** The outcome that a copy gets from the first one's. `undefined` if the database must compare the two. */
function answerFor(
  { settings }: LaneContext,
  item: Item,
  { leader, processed }: { readonly leader: Item; readonly processed: Processed },
): Processed | undefined {
  if (processed === notBegun && item.delivery !== undefined) return notBegun;
  if (processed.settle === "retry") {
    const text = "The first copy of this message was not handled; both are delivered again.";
    const error = new InboxError("busy", text);
    return { outcome: "busy", settle: "retry", retryAfterMs: processed.retryAfterMs, error };
  }
  if (leader.ignoring === true || !isSame(item, leader) || processed.outcome === "conflict") return undefined;
  const stored = ["rejected", "stored", "late"].includes(processed.outcome);
  if (stored) return { outcome: "stored", settle: "ack" };
  const { result } = processed;
  return settings.keepResults && result !== undefined
    ? { outcome: "duplicate", settle: "ack", result }
    : { outcome: "duplicate", settle: "ack" };
}

/**
 * Whether an item is one of many copies in a delivery and certainly in conflict: another payload was applied
 * just now. Asking the database about each copy of a flood would take minutes.
 */
const isFloodedConflict = (item: Item, leader: Item, { outcome }: Processed): boolean =>
  outcome === "applied" &&
  leader.ignoring !== true &&
  !isSame(item, leader) &&
  item.position === undefined &&
  !hasSecondId(item) &&
  wholeDeliveryOf(item.message) !== undefined;

const isSame = (one: Item, other: Item): boolean =>
  one.fingerprint.digest === other.fingerprint.digest &&
  one.id === other.id &&
  one.producer === other.producer &&
  one.tenant === other.tenant;
