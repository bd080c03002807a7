// What must never happen. These checks read only what was seen from outside, so they hold at any time.
import { consumer, maxAttempts } from "../protocol.ts";
import type { Setup } from "../setup.ts";
import type { Booking } from "../world/database.ts";
import { effectName, type Call, type Sent } from "../world/journal.ts";
import { isDone, type View } from "./view.ts";

/** What is left when all processes have ended. */
export interface Evidence extends View {
  /** The ids of the stored messages. */
  readonly waiting: ReadonlySet<string>;
}

export const lostPromise = "all that was acknowledged is applied, waiting or in quarantine";
export const doubledPromise = "one commit for each id";

/** Adds each broken promise to the journal. */
export function checkSafety(evidence: Evidence): void {
  const sent = new Map(evidence.journal.originals().map((one) => [one.body.id, one]));
  checkAcknowledged(evidence);
  checkCommits(evidence, sent);
  const live = evidence.bookings.filter(({ by }) => by === consumer);
  for (const rows of groupBy(live, ({ key }) => key)) {
    checkOrder(evidence, rows, sent);
    if (!rows.some(({ process }) => evidence.journal.oldProcesses.has(process))) checkTurns(evidence, rows);
  }
  checkIdentities(evidence);
  checkOutcomes(evidence);
  checkAttempts(evidence);
  checkElapsed(evidence);
}

function checkAcknowledged(evidence: Evidence): void {
  const { journal, waiting } = evidence;
  for (const sent of journal.sent.values()) {
    if (sent.acknowledgedAt !== undefined && !waiting.has(sent.body.id) && !isDone(evidence, sent))
      journal.violate(lostPromise, `this ${sent.role} is nowhere`, sent.body.id);
  }
}

function checkCommits({ setup, journal, bookings }: Evidence, sent: ReadonlyMap<string, Sent>): void {
  for (const rows of groupBy(bookings, ({ by, id }) => `${by} ${id}`)) {
    const { by, id, amount, way } = rows[0]!;
    const { body, decision, way: sentBy } = sent.get(id)!;
    if (rows.length > 1 && setup.protect !== "idempotent")
      journal.violate(doubledPromise, `${by} booked it ${rows.length} times`, id);
    if (by !== consumer) continue;
    if (decision?.kind === "discard" && setup.protect === "ids")
      journal.violate("decisions hold", "it was discarded, and is booked", id);
    const meant = decision?.kind === "repair" ? decision.amount : body.amount;
    if (amount !== meant)
      journal.violate("the first payload is applied, or its repair", `${amount} is booked, not ${meant}`, id);
    // 4b8679f gives a waiting message to any handler.
    if (way !== sentBy && setup.from !== "4b8679f")
      journal.violate("a message goes to the handler of its source", `${way} booked it, not ${sentBy}`, id);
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
    const overtaker = firsts.slice(0, index).find((other) => mustPrecede(setup, message, other));
    const { id } = message.body;
    // These are applied when someone decides, and their key does not wait for that.
    const leftItsKey =
      journal.late.has(id) ||
      (setup.order === "block" && setup.protect !== "versions" && journal.quarantined.has(id));
    if (overtaker !== undefined && !leftItsKey)
      journal.violate("keys keep their order", `${overtaker.body.id} was applied before it`, id);
  }
}

function mustPrecede({ protect, order, replicas, mode }: Setup, one: Sent, other: Sent): boolean {
  if (protect === "versions") return one.body.version < other.body.version;
  if (order === "skip" || one.way === "http" || one.way !== other.way) return false;
  const otherCame = other.firstDeliveredAt!;
  // One process at a time reads the queue, so the order of its deliveries counts. Otherwise only that of storing does.
  if (replicas === 1 && one.way !== "accept") return (one.takenAt ?? Infinity) < otherCame;
  return (one.way === "accept" || mode === "store-first") && (one.acknowledgedAt ?? Infinity) < otherCame;
}

/** Each handler of a key begins after the one before has committed, and has run its callbacks. */
function checkTurns({ setup, journal }: Evidence, rows: readonly Booking[]): void {
  for (const [index, { id, seen, cached, stamp, process }] of rows.entries()) {
    const before = rows[index - 1];
    if (seen !== null && seen !== index)
      journal.violate(
        "handlers of one key never overlap",
        `it saw ${seen} rows of its key, not ${index}`,
        id,
      );
    if (before === undefined || setup.form === "batch") continue;
    if (stamp !== null && stamp === before.stamp)
      journal.violate("each message has its own time", `it has that of ${before.id}`, id);
    // A callback is skipped if the answer to the commit is lost.
    if (setup.callbacks && journal.cuts === 0 && process === before.process && cached !== before.id)
      journal.violate(
        "callbacks run before the next handler of their key",
        `that of ${before.id} had not run`,
        id,
      );
  }
}

function checkIdentities({ journal }: Evidence): void {
  for (const calls of groupBy(journal.calls, ({ effect }) => effectName(effect))) {
    const keys = new Set(calls.map(({ key }) => key));
    if (keys.size > 1)
      journal.violate(
        "an effect has one identity",
        `${effectName(calls[0]!.effect)}: ${[...keys].join(", ")}`,
        calls[0]!.effect.of,
      );
  }
  for (const calls of groupBy(journal.calls, ({ effect, key }) => `${effect.destination} ${key}`)) {
    const names = new Set(calls.map(({ effect }) => effectName(effect)));
    if (names.size > 1)
      journal.violate(
        "two effects have two identities",
        `${[...names].join(" and ")}: ${calls[0]!.key}`,
        calls[0]!.effect.of,
      );
  }
}

function checkOutcomes({ setup, journal, owed }: Evidence): void {
  const arrivals = groupBy(
    journal.calls.filter(({ status }) => status === 200),
    ({ effect }) => effectName(effect),
  );
  const firstArrival = new Map(arrivals.map(([call]) => [effectName(call!.effect), call!]));
  const names = new Set(owed.map(({ effect }) => effectName(effect)));
  for (const [name, { effect }] of firstArrival)
    if (!names.has(name))
      journal.violate("only committed effects are sent, and none of a rebuild", name, effect.of);
  for (const { effect, outcome } of owed) {
    const name = effectName(effect);
    const arrival = firstArrival.get(name);
    if (outcome === "sent" && arrival === undefined)
      journal.violate("an effect is recorded as sent only if it arrived", name, effect.of);
    if (outcome === "expired" && arrival !== undefined && setup.from === undefined)
      journal.violate("an effect that expired did not arrive", name, effect.of);
    if (outcome === "expired" && effect.lifetimeMs === undefined)
      journal.violate("only an effect with a lifetime expires", name, effect.of);
    if (outcome === "sent" && journal.discardedEffects.has(name))
      journal.violate("decisions hold", `${name} was discarded, and is sent`, effect.of);
  }
  for (const effect of journal.drained)
    journal.violate("a relay that runs until drained leaves nothing", effectName(effect), effect.of);
  // The call of an effect that was given up may still be on its way. Old releases let handlers of a key overlap.
  const confirmed = owed.filter(
    ({ effect, outcome }) => outcome === "sent" && effect.by === consumer && setup.from === undefined,
  );
  for (const line of groupBy(confirmed, ({ effect, key }) => `${effect.destination} ${key}`)) {
    const times = line.map(({ effect }) => firstArrival.get(effectName(effect))?.at ?? Number.NaN);
    const late = line.find((_, index) => times[index]! > times[index + 1]!);
    if (late !== undefined)
      journal.violate(
        "effects of a key keep their order",
        `${effectName(late.effect)} was overtaken`,
        late.effect.of,
      );
  }
}

/** docs/pending.md: a handler counts as broken after ten messages. So many more can be in flight by then. */
const lostToEachOutage = 20;

function checkAttempts({ setup, journal }: Evidence): void {
  const { exhausted, outages, cuts } = journal;
  if (
    setup.from === undefined &&
    setup.maxElapsedMs === undefined &&
    cuts === 0 &&
    exhausted.size > lostToEachOutage * outages.size * Math.max(1, setup.tenants.length)
  )
    journal.violate(
      "a broken handler does not fill the quarantine",
      `${exhausted.size} sound messages used up their attempts`,
    );
  // With a short timeout, a relay on a busy machine does not learn of the successes.
  if (setup.callTimeoutMs < 60_000) return;
  const calls = journal.calls.filter(({ process }) => !journal.oldProcesses.has(process));
  for (const ofDestination of groupBy(calls, ({ effect, process }) => `${effect.destination} ${process}`)) {
    for (const [name, { effect, count }] of failuresAmongSuccesses(ofDestination)) {
      const retries = retriesOf(journal, name);
      // An attempt is not counted if its process dies, or if the destination seems to be down at that moment.
      if (count > 2 * maxAttempts * (1 + retries) + unrecorded(journal))
        journal.violate(
          "an effect that fails while others succeed uses up its attempts",
          `${name} failed ${count} times`,
          effect.of,
        );
    }
  }
}

/** The first attempt is recorded before the second call, so the time counts from there. A call that began in time may arrive late. */
function checkElapsed({ setup: { maxElapsedMs = Infinity }, journal }: Evidence): void {
  for (const [first, second, ...others] of groupBy(journal.calls, ({ effect }) => effectName(effect))) {
    const name = effectName(first!.effect);
    const late = others.filter(({ at }) => at > second!.at + maxElapsedMs).length;
    if (retriesOf(journal, name) === 0 && late > 2 + unrecorded(journal))
      journal.violate("no attempt begins after maxElapsedMs", `${name}: ${late} did`, first!.effect.of);
  }
}

/** How many attempts of one effect may have left no record. */
const unrecorded = ({ deaths, cuts, stalls }: Evidence["journal"]): number => deaths + cuts + stalls;

const retriesOf = ({ lines }: Evidence["journal"], name: string): number =>
  lines.filter(({ text }) => text === `operator: retry ${name}`).length;

/** Counts for each effect the failures before which the destination had accepted another effect. */
function failuresAmongSuccesses(
  calls: readonly Call[],
): Map<string, { effect: Call["effect"]; count: number }> {
  const failures = new Map<string, { effect: Call["effect"]; count: number }>();
  const failedSinceSuccess = new Set<string>();
  for (const { effect, status } of calls) {
    const name = effectName(effect);
    if (status === 200) failedSinceSuccess.clear();
    if (status === 200 || status === 429 || failedSinceSuccess.has(name)) continue;
    if (failedSinceSuccess.add(name).size < 5)
      failures.set(name, { effect, count: (failures.get(name)?.count ?? 0) + 1 });
  }
  return failures;
}

function groupBy<Item>(items: readonly Item[], nameOf: (item: Item) => string): Item[][] {
  const groups = new Map<string, Item[]>();
  for (const item of items) {
    const name = nameOf(item);
    if (!groups.has(name)) groups.set(name, []);
    groups.get(name)!.push(item);
  }
  return [...groups.values()];
}
