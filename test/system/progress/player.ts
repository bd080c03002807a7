// A process that plays the seeds which main.ts sends it, one at a time, because it has only one virtual clock.
import { pathToFileURL } from "node:url";
import { play } from "./play.ts";
import { scenarioOf } from "./stories.ts";
import { installClock } from "./world/clock.ts";
import { Database } from "./world/database.ts";
import { Network } from "./world/network.ts";
import type { Product } from "./world/product.ts";

/** A player's argument, as JSON. `product` and `beside` are the paths of bundles. */
export interface PlayerSetup {
  readonly serverUrl: string;
  readonly replicas: number;
  readonly product: string;
  readonly beside: string | undefined;
}

const setup = JSON.parse(process.argv[2]!) as PlayerSetup;
const load = (path: string): Promise<Product> => import(pathToFileURL(path).href) as Promise<Product>;

process.on("disconnect", () => process.exit());
installClock();
const product = await load(setup.product);
const beside = setup.beside === undefined ? undefined : await load(setup.beside);
const database = await Database.create(setup.serverUrl, (pool) => product.migrate(pool));
const keys = await database.rows<{ key: string; slot: number }>(
  "select 'k' || n as key, inbox.slot_of('k' || n, null) as slot from generate_series(0, 1999) n",
);
const slots = new Map(keys.map(({ key, slot }) => [key, slot]));
const network = new Network(database);
void network.run();

const stage = { network, url: database.url, slots, product, beside };
// Without `outside`, the virtual time would run on between two seeds.
const ask = (report: unknown): Promise<number> =>
  network.outside(
    () => new Promise((resolve) => process.once("message", resolve as () => void).send!(report)),
  );
for (let seed = await ask({}); ;) {
  const played = await play(stage, scenarioOf(seed, setup.replicas, slots)).catch((error: unknown) => {
    console.error(error);
    process.exit(1);
  });
  seed = await ask({ played });
}
