import type { WaitingRow } from "transactional-inbox";
import { consumer } from "../protocol.ts";
import type { World } from "./world.ts";

/** The consumer's messages that wait in the default schema, because their tenant's schema was locked or slow. */
export async function keptRows(world: World): Promise<WaitingRow[]> {
  const [home, ...ofTenants] = world.database.schemas;
  const lists = ofTenants.map((schema) =>
    world.admin(home).listWaiting({ consumer: `${consumer}@${schema}`, limit: 10_000 }),
  );
  return (await Promise.all(lists)).flat();
}
