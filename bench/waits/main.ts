import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import Table from "cli-table3";
import { installPgBoss } from "../pg-boss-package.ts";
import { progress } from "../progress.ts";
import { benchServer, median } from "../setup.ts";
import { startProgram } from "../start-program.ts";
import { bundleLibrary } from "../turns/library.ts";
import { createSideDatabase } from "../turns/side-database.ts";
import type { Job, Scenario, Task, Waits } from "./job.ts";

type Side = Pick<Job, "name" | "library">;

const full = { orders: 400, backlog: 600, slowMs: 25_000 };
/** This only shows that the benchmark works. */
const quick = { orders: 40, backlog: 10, slowMs: 1_000 };

function scenariosOf(sizes: typeof full): Record<string, Scenario> {
  const tasks = (length: number, make: (n: number) => Task): Task[] =>
    Array.from({ length }, (_, n) => make(n));
  const orders = tasks(sizes.orders, (n) => ({ key: `order-${n}`, waitMs: 5, isOrder: true }));
  const backlog = tasks(sizes.backlog, () => ({ key: "import", waitMs: 100, isOrder: false }));
  const slow = tasks(3, (n) => ({ key: `report-${n}`, waitMs: sizes.slowMs, isOrder: false }));
  return {
    [`one key with ${sizes.backlog} of 100 ms`]: { ahead: backlog, orders },
    [`three keys with one of ${sizes.slowMs / 1_000} s`]: { ahead: slow, orders },
  };
}

/**
 * `npm run bench -- waits [--against COMMIT] [--quick]` measures how long orders wait beside other keys that are busy or slow.
 * It exits with 3 if the checkout's last order is later than pg-boss's. `--quick` does not judge that.
 */
export async function benchWaits(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: { against: { type: "string" }, quick: { type: "boolean" } },
  });
  const sizes = values.quick ? quick : full;
  const checkout = await inboxAt(undefined);
  const pgBoss: Side = { name: "pg-boss", library: undefined };
  const sides = [checkout, pgBoss, ...(values.against === undefined ? [] : [await inboxAt(values.against)])];
  installPgBoss();
  const table = new Table({
    head: ["way", "beside", ...sides.map(({ name }) => name)],
    style: { head: [], border: [], compact: true },
  });
  const lost: string[] = [];
  const server = await benchServer();
  try {
    for (const way of ["worker", "relay"] as const)
      for (const [title, scenario] of Object.entries(scenariosOf(sizes))) {
        const waits = new Map<Side, Waits>();
        for (const side of sides) {
          progress(`${way}, ${title}, ${side.name}`);
          waits.set(side, await measure(server.url, { ...side, way }, scenario));
        }
        table.push([way, title, ...[...waits.values()].map(cellOf)]);
        if (waits.get(checkout)!.at(-1)! > waits.get(pgBoss)!.at(-1)!) lost.push(`${way}, beside ${title}`);
      }
  } finally {
    progress("");
    await server.stop();
  }
  process.stdout.write(
    `Node.js ${process.versions.node}. The seconds until half of ${sizes.orders} orders were done, and until all were.\n${table.toString()}\n`,
  );
  if (values.quick || lost.length === 0) return;
  for (const name of lost) process.stderr.write(`The last order was later than with pg-boss: ${name}.\n`);
  process.exitCode = 3;
}

const inboxAt = async (commit: string | undefined): Promise<Side> => ({
  name: commit ?? "checkout",
  library: pathToFileURL(await bundleLibrary(commit)).href,
});

const cellOf = (waits: Waits): string =>
  [median(waits), waits.at(-1)!].map((ms) => (ms / 1_000).toFixed(2)).join(", ");

/** Plays a scenario in a new process and database, and kills the process as soon as the last order is done. */
async function measure(serverUrl: string, side: Omit<Job, "databaseUrl">, play: Scenario): Promise<Waits> {
  const database = await createSideDatabase(serverUrl);
  try {
    const job: Job = { ...side, databaseUrl: database.url };
    const replica = await startProgram<Scenario>(join(import.meta.dirname, "replica.ts"), job);
    return await replica.ask<Waits>(play).finally(replica.stop);
  } finally {
    await database.drop();
  }
}
