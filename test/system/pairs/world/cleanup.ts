// The cleanup has ids to delete in both generations of the ledger, beside the young ids that it must keep.
import { setTimeout as sleep } from "node:timers/promises";
import { accepting } from "../lists/ways.ts";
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
    select message_id || ' is in the ledger' as row from ${schemas.at(-1)}.seen
     where message_id like 'old%' and consumer = '${firstRelease.name}' union all
    select message_id || ' is in the history' from ${schemas.at(-1)}.inbox_history where message_id like 'old%'`);
  return rows.map(({ row }) => row);
}

/** Applies one letter before a rotation and one after it, 70 days ago. `accept` stores an id with every protection. */
export async function leaveOldRows(world: World): Promise<void> {
  const { operator, journal, database, fleet } = world;
  await operator.must("retention", "set", "30d", "--consumer", firstRelease.name, "--why", "to rotate");
  for (const id of ["old1", "old2"]) {
    await deliver(world, journal.write(id, id, "old"), accepting(world.way.producer));
    await fleet.drain();
    if (id === "old1") await operator.insist("retention", "clean", "--rotate");
  }
  if ((await oldRows(world)).length < 2)
    world.oracle.fail("each entry happens", "the cleanup has nothing to delete");
  // A source's time counts from its first report, which may not have come yet.
  for (const schema of world.has("source") ? world.schemas : [])
    await database.rows(`
      insert into ${schema}.source (consumer, source, since, caught_up_at, advanced_at, every_ms)
      values ('${firstRelease.name}', '${firstRelease.route}', now(), now(), now(), 15000)
      on conflict (consumer, source) do update set since = now(), caught_up_at = now(), advanced_at = now()`);
  for (const schema of world.schemas)
    for (const [table, time] of Object.entries(times))
      await database.rows(`update ${schema}.${table} set ${time} = ${time} - interval '70 days'`);
}

/** Resolves with what is left. A rotation would keep `old2` for another 30 days, so it comes last. */
async function cleanOnce(world: World): Promise<readonly string[]> {
  const isLeft = async (row: string) => (await oldRows(world)).some((one) => one.startsWith(row));
  if (await isLeft("old2")) await world.operator.run("retention", "clean");
  if (!(await isLeft("old2")) && (await isLeft("old1")))
    await world.operator.run("retention", "clean", "--rotate");
  return oldRows(world);
}

/** Cleans beside the traffic. The command may say that claims or another cleanup were in the way. */
export async function clean(world: World): Promise<void> {
  for (let round = 0; round < 3 && (await cleanOnce(world)).length > 0; round++) await sleep(2_000);
}

export const checkCleaned = (world: World): Promise<unknown> =>
  world.oracle.eventually("the cleanup deletes what is old", 10_000, async () => {
    // A rotation waits until each consumer is older than its window, so the days must pass for a new name too.
    for (const schema of world.has("rename-consumer") ? world.schemas : [])
      await world.database.rows(`update ${schema}.source set since = since - interval '70 days'`);
    return cleanOnce(world);
  });
