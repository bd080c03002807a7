import { consumer, destinationNames } from "../protocol.ts";
import { endName } from "../service/own-routes.ts";
import type { World } from "../world/world.ts";

/** An entry that only holds another body for an id is not the end of an effect. */
const endsSql = (schema: string): string => `
select '${schema} ' || row as row, substr(queue, 2) as destination, producer, message_id as id, outcome
  from (select id::text as row, queue, producer, message_id, 'quarantined' as outcome from ${schema}.quarantine
         where code not like '%-conflict'
        union all
        select position || ' ' || at, queue, producer, message_id, outcome from ${schema}.attempt where outcome = 'expired') e
 where substr(queue, 2) = any ($1) and starts_with(queue, '>')`;

/** Notes each time that an effect has gone to quarantine or expired. Call it before a purge. */
export async function noteEnds({ database, journal }: World): Promise<void> {
  type Row = Parameters<typeof endName>[0] & { readonly row: string };
  const sql = database.schemas.map(endsSql).join(" union all ");
  for (const end of (await database.pool.query<Row>(sql, [destinationNames])).rows)
    journal.ends.set(end.row, endName(end));
}

/** Judges the reminders, the results of payouts, and the reports of unsent effects. Call it when nothing waits any more. */
export async function checkOwnRoutes(world: World): Promise<void> {
  const { journal, database } = world;
  await noteEnds(world);
  const runs = Map.groupBy(await database.followed(), ({ name }) => name);
  const bookings = (await database.bookings()).filter(({ by }) => by === consumer);
  for (const [id, fate] of journal.payouts) {
    const names = [...runs.keys()].filter((name) => name.startsWith(`${id} is `));
    const got = names.flatMap((name) => runs.get(name)!.map(() => name)).join(", ") || "nothing";
    const owed = fate === undefined ? "nothing" : `${id} is ${fate}`;
    journal.expect("each effect has one result", got === owed, `${id} owes ${owed}, and has sent: ${got}`);
    for (const name of names) runs.delete(name);
  }
  for (const { id, dueAt, earlier } of journal.reminders) {
    const [run, ...more] = runs.get(id) ?? [];
    runs.delete(id);
    const once = "a reminder runs once, when it is due";
    journal.expect(once, run !== undefined && more.length === 0, `${id} is lost or doubled`);
    if (run === undefined) continue;
    // The two clocks count in whole milliseconds, and may drift.
    journal.expect(once, run.at > dueAt - 10 || journal.jumpedMs(run.at) > 0, `${id} ran early`);
    // A delivery that could not be read has no key.
    const keyed = earlier.filter(
      (one) => !journal.events.some((e) => e.kind === "unreadable" && e.subject === one),
    );
    for (const booking of keyed.flatMap((one) => bookings.find((row) => row.id === one) ?? []))
      journal.expect(
        "a reminder waits for the stored messages of its key",
        booking.at < run.at,
        `${id} ran first`,
        booking.id,
      );
  }
  const ends = Map.groupBy(journal.ends.values(), (name) => name);
  for (const name of new Set([...ends.keys(), ...runs.keys()])) {
    const [ended, reported] = [ends.get(name)?.length ?? 0, runs.get(name)?.length ?? 0];
    journal.expect(
      "each effect that ends unsent is reported once",
      ended === reported,
      `${name} ${ended} times, and has ${reported} messages`,
    );
  }
}
