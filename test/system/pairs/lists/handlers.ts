// What the handler does. Each books its letter, with the number of bookings that it saw for the key.
import { setTimeout as sleep } from "node:timers/promises";
import { retryIn, sql, type HandlerTx } from "transactional-inbox";
// A named import would not build with a release that lacks the name.
import * as product from "transactional-inbox";
import { bookJoined } from "../world/joined-client.ts";
import type { Run } from "../world/journal.ts";
import { takesRefunds } from "../world/traffic.ts";
import type { World } from "../world/world.ts";
import { noResults, type Feature } from "./entry.ts";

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

const ended =
  (how: string) =>
  ({ journal }: World): boolean =>
    journal.runs.some(({ end }) => end?.startsWith(how));

export const handlers = {
  statement: { heldBackBy: noResults, handle: (run) => booking(run) },
  "read-write": { heldBackBy: noResults, handle: (run, tx) => readThenWrite(run, tx, () => sleep(20)) },
  body: { heldBackBy: noResults, handle: (run, tx) => respond(run, tx, 200) },
  redirects: {
    since: "0.14.0",
    needs: ["keep-nothing"],
    ownCases: ["effects,replicas,broken-release"],
    heldBackBy: noResults,
    handle: (run, tx) => respond(run, tx, 303),
  },
  refuses: {
    heldBackBy: noResults,
    hasHappened: ended("refused"),
    handle(run, tx, world) {
      const { journal, way } = world;
      const isDue = journal.phase === "during" || (journal.phase !== "before" && !ended("refused")(world));
      const refuses = isDue && ["a", "b"].includes(run.letter.key);
      if (refuses) run.end = way.commitsRefusal ? "refused for good" : "refused";
      return respond(run, tx, refuses ? 403 : 200);
    },
  },
  delays: {
    heldBackBy: noResults,
    hasHappened: ended("delayed"),
    handle(run, _, { journal }) {
      const hasWaited = journal.runsOf(run.letter).some(({ end }) => end === "delayed");
      if (hasWaited || run.letter.trait !== "plain" || run.letter.version % 3 !== 0) return booking(run);
      run.end = "delayed";
      return retryIn(500);
    },
  },
  slow: {
    rareUnless: ["stop"],
    heldBackBy: noResults,
    handle(run, tx) {
      const seconds = run.isFirst && run.letter.trait === "large" ? longSeconds : 0.2;
      return readThenWrite(run, tx, () => tx.query(sql`select pg_sleep(${seconds})`));
    },
  },
  joined: {
    since: "0.10.0",
    ownCases: ["stripe,effects,small-pool,burst", "source,shared,postgres-js,broken-type"],
    heldBackBy: noResults,
    hasHappened: ({ journal }) => journal.callbacks.length > 0,
    handle: (run, _, { journal }) => bookJoined(run, journal),
  },
  counts: {
    since: "0.14.0",
    ownCases: ["source,shared,postgres-js,burst"],
    heldBackBy: noResults,
    handle: (run) => [
      booking(run),
      sql`update public.booking set answer = answer where id = ${run.letter.id} and by = ${run.by}`,
      sql`delete from public.booking where id = ${`no ${run.letter.id}`}`.expecting("any"),
    ],
  },
  ignores: {
    since: "0.10.0",
    ownCases: ["stripe,payload-keys,history-apply", "source,effects,shared,broken-release"],
    heldBackBy: noResults,
    hasHappened: ended("ignored"),
    async handle(run, tx, world) {
      await tx.query(booking(run));
      if (run.letter.trait !== "refund" || takesRefunds(world)) return undefined;
      run.end = "ignored";
      return product.ignored(`There is no order of ${run.letter.marker}.`);
    },
  },
} satisfies Record<string, Handler>;
