// What must never happen. These checks read only what was seen from outside, so they hold at any time.
import { consumer, groupOf, pauseReachMs } from "../protocol.ts";
import { isCall, type Setup } from "../setup.ts";
import type { Booking } from "../world/database.ts";
import type { Sent } from "../world/journal.ts";
import { checkDueTimes } from "./due-times.ts";
import { checkEffects } from "./effect-safety.ts";
import { cameLate, leftItsKey, lostToOutages, missedPause, redelivery, skippedCallback } from "./excuses.ts";
import { groupBy } from "./group-by.ts";
import { isDone, type View } from "./view.ts";

/** What is left when all processes have ended. */
export interface Evidence extends View {
  /** The ids of the stored messages. */
  readonly waiting: ReadonlySet<string>;
}

export const lostPromise = "all that was acknowledged is applied, waiting or in quarantine";
export const givenUpPromise = "a verified webhook is not left to its sender";
export const doubledPromise = "one commit for each id";

/** Groups bookings by their key. Requests with an Idempotency-Key have none, so they run side by side. */
export const byKey = ({ idempotencyKey }: Setup, bookings: readonly Booking[]): Booking[][] =>
  groupBy(
    bookings.filter(({ way }) => way !== "http" || idempotencyKey !== true),
    ({ key }) => key,
  );

/** Adds each broken promise to the journal. */
export function checkSafety(evidence: Evidence): void {
  const named = [...evidence.journal.sent.values()].filter(
    ({ role, body }) => role === "original" || body.event,
  );
  const sent = new Map(named.map((one) => [one.body.event ?? one.body.id, one]));
  checkAcknowledged(evidence);
  checkCommits(evidence, sent);
  const live = evidence.bookings.filter(({ by }) => by === consumer);
  for (const rows of byKey(evidence.setup, live)) {
    checkOrder(evidence, rows, sent);
    checkTurns(evidence, rows);
  }
  checkGroups(evidence, live);
  checkParked(evidence, live, sent);
  checkPauses(evidence, live);
  checkExhausted(evidence);
  checkEffects(evidence);
  checkDueTimes(evidence);
}

function checkAcknowledged(evidence: Evidence): void {
  const { journal, waiting } = evidence;
  for (const sent of journal.sent.values()) {
    if (sent.acknowledgedAt === undefined) continue;
    const isKept = waiting.has(sent.repairedAs ?? sent.body.id) || isDone(evidence, sent);
    journal.expect(lostPromise, isKept, `this ${sent.role} is nowhere`, sent.body.id);
  }
}

function checkCommits({ setup, journal, bookings }: Evidence, sent: ReadonlyMap<string, Sent>): void {
  const booked = new Set(bookings.filter(({ by }) => by === consumer).map(({ id }) => id));
  for (const [name, { body, decision, repairedAs }] of sent)
    if (decision?.kind === "discard" && repairedAs === undefined && setup.protect === "ids")
      journal.expect("decisions hold", !booked.has(name), "it was discarded, and is booked", body.id);
  const bookedByAny = new Set(bookings.map(({ id }) => id));
  for (const [name, { body }] of sent)
    if (body.type === "viewed")
      journal.expect("an ignored message is not booked", !bookedByAny.has(name), "it is booked", body.id);
  for (const rows of groupBy(bookings, ({ by, id }) => `${by} ${id}`)) {
    const { by, id: name, amount, way } = rows[0]!;
    const message = sent.get(name)!;
    const { body, decision, role, repairedAs, way: sentBy } = message;
    const { id } = body;
    if (setup.protect !== "idempotent")
      journal.expect(doubledPromise, rows.length === 1, `${by} booked this ${role} ${rows.length} times`, id);
    if (by !== consumer) continue;
    const meant = decision?.kind === "repair" ? decision.amount : body.amount;
    const isMeant = amount === meant && (role === "original" || repairedAs !== undefined);
    journal.expect("the first payload is applied, or its repair", isMeant, `${amount} is booked`, id);
    if (setup.ways.length > 1)
      journal.expect(
        "a message goes to the handler of its source",
        way === sentBy,
        `${way} booked it, not ${sentBy}`,
        id,
      );
  }
}

/** `rows` are those of one key. */
function checkOrder(
  { setup, journal }: Evidence,
  rows: readonly Booking[],
  sent: ReadonlyMap<string, Sent>,
): void {
  const firsts = groupBy(rows, ({ id }) => id).map(([row]) => sent.get(row!.id)!);
  for (const [index, message] of firsts.entries()) {
    const { id } = message.body;
    if (leftItsKey(journal, setup, message).length > 0) continue;
    const keepsQueue = redelivery(journal, setup, message).length === 0;
    for (const [place, other] of firsts.entries()) {
      const overtaken = [place > index, `${other.body.id} was applied before it`, id] as const;
      if (mustPrecede(setup, message, other)) journal.expect("keys keep their order", ...overtaken);
      if (keepsQueue && isAheadInQueue(setup, message, other))
        journal.expect("one process keeps the order of its queue", ...overtaken);
    }
  }
}

function mustPrecede({ protect, order, replicas, mode }: Setup, one: Sent, other: Sent): boolean {
  if (protect === "versions") return one.body.version < other.body.version;
  if (order === "skip" || isCall(one.way) || one.way !== other.way) return false;
  const otherCame = other.firstDeliveredAt!;
  // If one process at a time gets them, the order of its deliveries counts. Otherwise only that of storing does.
  const hasOneReader = replicas === 1 || new Set([...one.deliveredTo, ...other.deliveredTo]).size === 1;
  if (hasOneReader && one.way !== "accept") return (one.takenAt ?? Infinity) < otherCame;
  return (one.way === "accept" || mode === "store-first") && (one.acknowledgedAt ?? Infinity) < otherCame;
}

const isAheadInQueue = ({ protect, order, replicas }: Setup, one: Sent, other: Sent): boolean =>
  replicas === 1 &&
  order !== "skip" &&
  protect !== "versions" &&
  ["orders", "refunds"].includes(one.way) &&
  one.way === other.way &&
  one.body.version < other.body.version;

/** No message is booked while an earlier one of its group is neither booked nor acknowledged, even if that has another tenant. */
function checkGroups({ setup, journal }: Evidence, live: readonly Booking[]): void {
  if (setup.broker !== "sqs") return;
  const bookedAt = ({ body }: Sent): number => live.find(({ id }) => id === body.id)?.at ?? Infinity;
  const queued = journal.originals().filter(({ way }) => way === "orders" || way === "refunds");
  for (const group of groupBy(queued, ({ way, body }) => `${way} ${groupOf(body.key)}`))
    for (const [index, later] of group.slice(1).entries()) {
      const earlier = group[index]!;
      if (earlier.body.tenant !== later.body.tenant)
        journal.expect(
          "a FIFO group keeps its order",
          Math.min(bookedAt(earlier), earlier.acknowledgedAt ?? Infinity) <= bookedAt(later),
          `${later.body.id} was applied before it`,
          earlier.body.id,
        );
    }
}

/** No later message of a key is applied before someone has decided about the one in quarantine. */
function checkParked(
  { setup, journal }: Evidence,
  live: readonly Booking[],
  sent: ReadonlyMap<string, Sent>,
): void {
  if (setup.order !== "park-key" || setup.protect === "versions") return;
  for (const head of journal.originals()) {
    const { id, key, nature, type } = head.body;
    if (!["poison", "stubborn", "deadly"].includes(nature) || type !== "paid") continue;
    if (cameLate(journal, head).length > 0) continue;
    for (const row of live.filter((one) => one.key === key && mustPrecede(setup, head, sent.get(one.id)!)))
      journal.expect(
        "a key waits for a decision",
        row.at > (head.decidedAt ?? Infinity),
        `${row.id} did not`,
        id,
      );
  }
}

/** Each handler of a key begins after the one before has committed, and has run its callbacks. */
function checkTurns({ setup, journal }: Evidence, rows: readonly Booking[]): void {
  for (const [index, { id, seen, cached, stamp, process, at }] of rows.entries()) {
    const before = rows[index - 1];
    if (seen !== null && rows.length > 1)
      journal.expect(
        "handlers of one key never overlap",
        seen === index,
        `it saw ${seen} rows of its key, not ${index}`,
        id,
      );
    if (before === undefined || setup.form === "batch" || setup.transactions === "shared") continue;
    if (stamp !== null)
      journal.expect(
        "each message has its own time",
        stamp !== before.stamp,
        `it has that of ${before.id}`,
        id,
      );
    if (setup.callbacks && process === before.process && skippedCallback(journal, before.at, at).length === 0)
      journal.expect(
        "callbacks run before the next handler of their key",
        cached === before.id,
        `that of ${before.id} had not run`,
        id,
      );
  }
}

function checkPauses({ setup, journal, pauses }: Evidence, live: readonly Booking[]): void {
  // A batch handler that is running may finish, so only its first booking counts.
  const begun = setup.form === "batch" ? groupBy(live, (row) => row.transaction).map(([row]) => row!) : live;
  for (const { begunAt, endedAt } of pauses) {
    const row = begun.find(
      (one) =>
        one.at > begunAt + pauseReachMs &&
        one.at < endedAt &&
        missedPause(journal, one.process, begunAt, one.at).length === 0,
    );
    journal.expect(
      "a paused consumer applies nothing",
      row === undefined,
      `process ${row?.process} did`,
      row?.id,
    );
  }
}

function checkExhausted({ setup, journal }: Evidence): void {
  const { exhausted, outages } = journal;
  if (setup.maxElapsedMs === undefined && outages.size + exhausted.size > 0)
    journal.expect(
      "a broken handler does not fill the quarantine",
      exhausted.size <= lostToOutages(journal, setup),
      `${exhausted.size} sound messages used up their attempts`,
    );
}
