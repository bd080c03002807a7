import { consumer, type Body } from "../protocol.ts";
import { byKey, type Evidence } from "./safety.ts";

/** A row of the inbox's table `inbox_history`. */
export interface Remembered {
  readonly outcome: "applied" | "ignored";
  readonly way: string;
  readonly body: Body;
}

/** The table before and after the bookings were read, oldest first. The commit of a killed process may land between the two. */
export interface Remembering {
  readonly before: readonly Remembered[];
  readonly after: readonly Remembered[];
}

export const historyPromise = "a route's history equals what it has applied";

const nameOf = ({ body }: Remembered): string => body.event ?? body.id;

/** Compares the history of the routes with the bookings. */
export function checkHistory(evidence: Evidence, { before, after }: Remembering): void {
  const { setup, journal, bookings } = evidence;
  const booked = bookings.filter(({ by }) => by === consumer);
  const applied = after.filter(({ outcome }) => outcome === "applied");
  for (const { id, amount, way } of booked) {
    const rows = applied.filter((row) => nameOf(row) === id && row.body.amount === amount && row.way === way);
    journal.expect(historyPromise, rows.length === 1, `it is booked, and has ${rows.length} rows`, id);
  }
  for (const row of before) {
    const { type, amount, id } = row.body;
    const isUnwanted = type === "viewed" || "shape" in row.body;
    const isBooked = booked.some((one) => one.id === nameOf(row) && one.amount === amount);
    const isTrue = row.outcome === "ignored" ? isUnwanted : isBooked;
    journal.expect(historyPromise, isTrue, `its row says ${row.outcome}`, id);
  }
  checkIgnored(evidence, after);
  // There, a repeat is booked again, and moves its row to the end.
  if (setup.protect === "idempotent") return;
  for (const rows of byKey(setup, booked)) {
    const names = rows.map(({ id }) => id);
    const order = applied.map(nameOf).filter((name) => names.includes(name));
    journal.expect(historyPromise, order.join() === names.join(), `the order is ${order.join()}`, names[0]);
  }
}

function checkIgnored({ setup, journal, waiting, entries }: Evidence, rows: readonly Remembered[]): void {
  for (const sent of journal.originals()) {
    const { type, id } = sent.body;
    const isOpen =
      waiting.has(id) || sent.decision !== undefined || entries.some(({ message }) => message === sent);
    // With `versions()` and `around`, an old version is superseded before a handler can ignore it.
    if (type !== "viewed" || sent.acknowledgedAt === undefined || isOpen || setup.protect === "versions")
      continue;
    const isKept = rows.some(({ body }) => body.id === id);
    journal.expect(historyPromise, isKept, "it was ignored, and has no row", id);
  }
}
