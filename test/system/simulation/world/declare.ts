import type { Consumer, ConsumerDefinition } from "transactional-inbox";
import { destinationNames } from "../protocol.ts";
import { encryptionOf } from "../service/application.ts";
import { operatorPatience, type World } from "./world.ts";

/** Declares a consumer in the simulation's own process, by default in the first schema. Nobody starts it, so it sends nothing. */
export function declare(world: World, name: string, parts: Partial<ConsumerDefinition> = {}): Consumer {
  const { core } = world.release.product;
  const define = core.defineConsumer as (definition: ConsumerDefinition) => Consumer;
  const history = world.setup.sentHistory === true && { history: "90d" };
  const destination = { deliver: () => core.again(new Error("Only the service sends.")), ...history };
  return define({
    name,
    pool: world.database.pool,
    schema: world.database.schemas[0]!,
    logger: world.loggerOf(name),
    ...operatorPatience,
    ...encryptionOf(world.setup),
    routes: {},
    destinations: Object.fromEntries(destinationNames.map((one) => [one, destination])),
    ...parts,
  });
}
