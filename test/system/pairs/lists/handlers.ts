// What the handler does. Each books its letter, with the number of bookings that it saw for the key.
import { setTimeout as sleep } from "node:timers/promises";
import { retryIn, sql, type HandlerTx } from "transactional-inbox";
import type { Run } from "../world/journal.ts";
import type { World } from "../world/world.ts";
import type { Feature } from "./entry.ts";

export interface Handler extends Feature {
  handle(run: Run, tx: HandlerTx, world: World): unknown;
}

/** Longer than a stop waits for a handler, and shorter than `handlerTimeoutMs`. */
const longSeconds = 15;

type Booked = Pick<Run, "letter" | "at" | "by">;

const seenBy = ({ letter }: Booked) =>
  sql`select count(*)::int as seen from public.booking where key = ${letter.key}`;

const booking = (run: Booked, answer = "", seen = seenBy(run)) =>
  sql`insert into public.booking (id, key, by, at, answer, seen)
      values (${run.letter.id}, ${run.letter.key}, ${run.by}, ${run.at}, ${answer}, (${seen}))`;

/** Loses an update if another handler of the key runs meanwhile. */
export async function readThenWrite(
  run: Booked,
  tx: HandlerTx,
  between: () => Promise<unknown>,
): Promise<void> {
  const { rows } = await tx.query<{ seen: number }>(seenBy(run));
  await between();
  await tx.query(booking(run, "", sql`select ${rows[0]!.seen}::int`));
}

async function respond(run: Run, tx: HandlerTx, status: number): Promise<Response> {
  const body = `receipt ${run.letter.id}`;
  await tx.query(booking(run, `${status} ${body}`));
  return new Response(body, { status });
}

export const handlers = {
  statement: { handle: (run) => booking(run) },
  "read-write": { handle: (run, tx) => readThenWrite(run, tx, () => sleep(20)) },
  body: { handle: (run, tx) => respond(run, tx, 200) },
  refuses: {
    handle(run, tx, { journal, way }) {
      const refuses = journal.phase === "during";
      if (refuses) run.end = way.hasSender ? "refused" : "refused for good";
      return respond(run, tx, refuses ? 403 : 200);
    },
  },
  delays: {
    handle(run) {
      if (!run.isFirst || run.letter.version % 3 !== 0) return booking(run);
      run.end = "delayed";
      return retryIn(500);
    },
  },
  slow: {
    handle(run, tx) {
      const seconds = run.isFirst && run.letter.trait === "large" ? longSeconds : 0.2;
      return readThenWrite(run, tx, () => tx.query(sql`select pg_sleep(${seconds})`));
    },
  },
} satisfies Record<string, Handler>;
