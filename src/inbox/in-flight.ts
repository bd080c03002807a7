import { AsyncResource } from "node:async_hooks";
import { InboxError } from "../errors.ts";
import { wholeDeliveryOf } from "../message/copies.ts";
import { hasSecondId } from "./claim/second-id.ts";
import { conclude } from "./path/conclude.ts";
import type { Item } from "./item.ts";
import type { Copies, LaneContext } from "./lane-context.ts";
import type { Processed } from "../message/outcome.ts";
import { notBegun } from "./run/acknowledgements.ts";
import { finish } from "./path/finish.ts";
import { ignoring } from "./handlers/ignoring.ts";
import { isSame } from "./identify.ts";

type Begin = (item: Item) => void;

interface Entered {
  readonly item: Item;
  readonly way: object;
  begin: Begin;
  /** `following`: it waits for a message with its id. `free`: at most for its turn in a line. `gone`: it waits for nothing here. */
  state: "following" | "free" | "gone";
}

/**
 * The messages that this process is working on. A second copy of one of them follows the first: it gets its
 * outcome after the first one's commit, and takes no connection.
 *
 * Another event with the same id follows too, but begins afterwards. Later messages with its key wait in a line behind it. Each way in has
 * its own lines, so that neither storing a message nor a handler's own call waits there for a handler.
 *
 * A stored message must not enter where a copy can end in the same queue. That copy is "stored" because of it,
 * and with this outcome the only body would be deleted.
 */
export class InFlight implements Copies {
  /** `item` is cleared when it leaves, for the reason that `Roster` gives. */
  readonly #leaders = new Map<string, { item: Item | undefined; readonly way: object }>();
  readonly #followers = new Map<string, Entered[]>();
  /** By way in, and then by `Item.order`. */
  readonly #lines = new WeakMap<object, Map<string | undefined, Set<Entered>>>();
  #enteredAs: WeakMap<Item, string> | undefined;

  /** Begins work on an item, unless it must wait for a copy or in a line. Items with the same `way` and key begin in order. */
  enter(item: Item, begin: Begin, way: object): void {
    const entered: Entered = { item, begin, way, state: "free" };
    this.#place(entered);
    // Otherwise it would begin in the asynchronous context of another caller.
    if (entered.state !== "gone" && item.delivery === undefined) entered.begin = AsyncResource.bind(begin);
  }

  /** Takes out the items in the lines of a way that stops. They would overtake the messages that its lanes give back. */
  takeWaiting(way: object): Item[] {
    const waiting = [...(this.#lines.get(way)?.values() ?? [])].flatMap((line) => [...line]);
    this.#lines.delete(way);
    for (const entered of waiting) entered.state = "gone";
    return waiting.map(({ item }) => item);
  }

  /** The copy of an item that is being worked on. */
  copyOf(item: Item): Item | undefined {
    return this.#leaders.get(item.digest)?.item;
  }

  /** Call it before an item takes another digest. Its copies go on following it. */
  keepPlace(item: Item): void {
    this.#enteredAs ??= new WeakMap();
    if (!this.#enteredAs.has(item)) this.#enteredAs.set(item, item.digest);
  }

  /** Answers the copies that followed this item, or begins work on them. */
  leave(context: LaneContext, leader: Item, processed: Processed): void {
    const digest = this.#enteredAs?.get(leader) ?? leader.digest;
    const leading = this.#leaders.get(digest);
    if (leading?.item !== leader) return;
    leading.item = undefined;
    this.#leaders.delete(digest);
    const followers = this.#followers.get(digest);
    if (followers === undefined) return;
    this.#followers.delete(digest);
    const lines = new Set<Set<Entered>>();
    for (const follower of followers) {
      if (follower.state === "gone") continue;
      const { item } = follower;
      const line = this.#lineOf(follower);
      if (line !== undefined) lines.add(line);
      follower.state = "gone";
      const answer = answerFor(context, item, { leader, processed });
      if (answer !== undefined) finish(context, item, answer);
      else if (isFloodedConflict(item, leader, processed) && ignoring(context, item) === false)
        void conclude(context, { at: "doubt", batch: [item], doubt: "conflict" });
      else {
        follower.state = "free";
        if (line?.has(follower) !== true) this.#place(follower);
      }
    }
    for (const line of lines) this.#advance(line);
  }

  #lineOf({ way, item }: Entered): Set<Entered> | undefined {
    return this.#lines.get(way)?.get(item.order);
  }

  /** Lets an item follow its copy, join a line, or begin. */
  #place(entered: Entered): void {
    const { item, way } = entered;
    const leader = this.#leaders.get(item.digest);
    if (leader !== undefined) {
      entered.state = "following";
      this.#followers.getOrInsert(item.digest, []).push(entered);
      if (item.order !== undefined && leader.way === way && !isSame(item, leader.item!))
        this.#lineUp(entered);
    } else if (this.#lineOf(entered) !== undefined) this.#lineUp(entered);
    else {
      entered.state = "gone";
      // If its caller has given up, it begins only to be dropped. No copy may wait for that.
      if (item.limit?.isOver !== true) this.#leaders.set(item.digest, { item, way });
      entered.begin(item);
    }
  }

  #lineUp(entered: Entered): void {
    const { item, way } = entered;
    const lines = this.#lines.getOrInsertComputed(way, () => new Map());
    lines.getOrInsertComputed(item.order, () => new Set()).add(entered);
  }

  /** Begins the items of a line, up to the next one that must follow. The others line up again. */
  #advance(line: ReadonlySet<Entered>): void {
    const [first] = line;
    if (first === undefined || this.#lineOf(first) !== line) return;
    this.#lines.get(first.way)!.delete(first.item.order);
    for (const entered of line)
      if (entered.state === "free") this.#place(entered);
      else if (entered.state === "following") this.#lineUp(entered);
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
