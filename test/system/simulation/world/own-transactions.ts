import type { Random } from "../../../../examples/demo/random.ts";
import { consumer, type OwnTransaction } from "../protocol.ts";
import { post } from "./fleet.ts";
import type { Sent } from "./journal.ts";
import { prepare } from "./producer.ts";
import { transmitAll } from "./senders.ts";
import type { World } from "./world.ts";

/**
 * Sends new messages, each of which the service also books with `processInTransaction`: before its delivery, beside it or after it. Some of
 * those transactions roll back. In the end each message must be booked once, like any other.
 */
export async function sendInOwnTransactions(world: World, random: Random): Promise<string | undefined> {
  const { setup, fleet, journal, database } = world;
  if (!world.upgraded || world.paused || world.broken) return undefined;
  await world.ready();
  const outcomes: string[] = [];

  async function book({ way, text, body: { id } }: Sent, isFirst: boolean): Promise<void> {
    const asked: OwnTransaction = { way, payload: text, commits: random.chance(0.6) };
    const { status, body = "" } = await post(
      random.pick(fleet.members),
      "/transaction",
      JSON.stringify(asked),
    );
    journal.note(
      `${id} in a transaction that ${asked.commits ? "commits" : "rolls back"}: ${status} ${body}`,
      id,
    );
    if (status !== 200) return;
    outcomes.push(body);
    if (!isFirst) return;
    const isBooked = (await database.bookings()).some((row) => row.by === consumer && row.id === id);
    journal.expect(
      "a claim in the caller's transaction commits or rolls back with it",
      body === "applied" && isBooked === asked.commits,
      `it is ${body}, and ${isBooked ? "booked" : "not booked"}`,
      id,
    );
  }

  for (let round = 0; round < 9; round++) {
    const message = prepare(world, random, random.pick(setup.ways), { effects: [] });
    if (round % 3 === 0) await book(message, true);
    await Promise.all([transmitAll(world, [message]), round % 3 === 1 && book(message, false)]);
    if (round % 3 === 2) await book(message, false);
  }
  return outcomes.length === 0 ? undefined : outcomes.join(", ");
}
