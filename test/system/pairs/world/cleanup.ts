// The cleanup has ids to delete in both generations of the ledger, beside the young ids that it must keep.
import { ways } from "../lists/ways.ts";
import { firstRelease } from "./service.ts";
import { deliver } from "./traffic.ts";
import type { World } from "./world.ts";

/** A jump of the clock would count as an outage, in which ids do not age. So these times are set back instead. */
const times = {
  message: "processed_at",
  message_closed: "processed_at",
  inbox_history: "handled_at",
  retention_guard: "closed_at",
  source: "since",
};

async function oldRows({ database, schemas }: World): Promise<readonly string[]> {
  const rows = await database.rows<{ row: string }>(`
    select message_id || ' is in the ledger' as row from ${schemas.at(-1)}.seen where message_id like 'old%' union all
    select message_id || ' is in the history' from ${schemas.at(-1)}.inbox_history where message_id like 'old%'`);
  return rows.map(({ row }) => row);
}

/** Applies one letter before a rotation and one after it, 70 days ago. `accept` stores an id with every protection. */
export async function leaveOldRows(world: World): Promise<void> {
  const { operator, journal, database, fleet } = world;
  await operator.must("retention", "set", "30d", "--consumer", firstRelease.name, "--why", "to rotate");
  for (const id of ["old1", "old2"]) {
    await deliver(world, journal.write(id, id, "old"), ways.accept);
    await fleet.drain();
    if (id === "old1") await operator.insist("retention", "clean", "--rotate");
  }
  if ((await oldRows(world)).length < 2)
    world.oracle.fail("each entry happens", "the cleanup has nothing to delete");
  for (const schema of world.schemas) for (const [table, time] of Object.entries(times))
    await database.rows(`update ${schema}.${table} set ${time} = ${time} - interval '70 days'`);
}

export async function clean({ operator }: World): Promise<void> {
  await operator.untilDone("retention", "clean");
  await operator.untilDone("retention", "clean", "--rotate");
}

/** A cleanup leaves the work to another that is running or was cut off, so it may take another call. */
export const checkCleaned = (world: World): Promise<unknown> =>
  world.oracle.eventually("the cleanup deletes what is old", 5_000, async () => {
    if ((await oldRows(world)).length > 0) await clean(world);
    return oldRows(world);
  });
