import { writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { services } from "../../test/support/services/service.ts";
import { installPgBoss } from "../pg-boss-package.ts";
import { benchServer } from "../setup.ts";
import { bundleLibrary } from "../turns/library.ts";
import { courseKeys, followBacklog, timelineOf } from "./backlog-course.ts";
import { drawChart } from "./draw-chart.ts";
import { usual, type Way } from "./job.ts";
import { readOptions, type Options } from "./options.ts";
import { drain } from "./rows/drain.ts";
import { peak, processorPeak } from "./rows/peak.ts";
import { measureQuick, quickCases, quickTitle } from "./rows/quick.ts";
import { retries } from "./rows/retries.ts";
import type { Row } from "./rows/row.ts";
import { tenants } from "./rows/tenants.ts";
import { timeouts } from "./rows/timeouts.ts";
import { runCells, type Cell } from "./run-cells.ts";
import type { Plan, Side } from "./start-service.ts";

const rows = { drain, timeouts, peak, "processor-peak": processorPeak, retries, tenants };

/** Returns a plan for each side. */
type PlansFor = (way: Way, replicas: number) => Plan[];

/** `npm run bench -- recovery` measures how a service that is behind catches up. `readOptions` lists the flags. */
export async function benchRecovery(args: string[]): Promise<void> {
  const options = readOptions(args);
  const ways = waysInUse(options);
  if (ways.length === 0) throw new Error("None of these ways applies. Change --way, or leave it out.");
  const sides = await sidesOf(options);
  if (ways.includes("pg-boss")) installPgBoss();
  const server = await benchServer({ max_connections: 200 });
  const endSteps = [server.stop];
  try {
    const brokers = new Map<Way, string[]>();
    for (const way of ways) {
      if (way !== "kafka" && way !== "rabbitmq") continue;
      const given = services[way].given();
      const started = given === undefined ? await services[way].start() : undefined;
      if (started !== undefined) endSteps.unshift(() => started.remove());
      const facts = given ?? started!.facts;
      brokers.set(way, "url" in facts ? [facts.url] : [...facts.brokers]);
    }
    const plansFor: PlansFor = (way, replicas) =>
      (way === "pg-boss" ? [{ name: "", library: "" }] : sides).map((side) => ({
        side,
        way,
        replicas,
        serverUrl: server.url,
        broker: brokers.get(way) ?? [],
      }));
    if (options.chart === undefined) await printTables(options, plansFor);
    else writeFileSync(options.chart, await chartOf(plansFor(ways[0]!, options.replicas[0]!), options));
  } finally {
    for (const step of endSteps) await step();
  }
}

/** The chart shows only the first way. */
function waysInUse({ rows: names, ways, chart }: Options): Way[] {
  if (chart !== undefined) return ways.filter((way) => drain.ways.includes(way)).slice(0, 1);
  const used = names.flatMap((name) =>
    name === "quick" ? quickCases.map(({ way }) => way) : rows[name].ways,
  );
  return ways.filter((way) => used.includes(way));
}

async function sidesOf({ against, names }: Options): Promise<Side[]> {
  const sides: Side[] = [];
  for (const [at, commit] of (against === undefined ? [undefined] : [undefined, against]).entries()) {
    const library = pathToFileURL(await bundleLibrary(commit)).href;
    sides.push({ name: names[at] ?? commit ?? "checkout", library });
  }
  return sides;
}

async function printTables(options: Options, plansFor: PlansFor): Promise<void> {
  process.stdout.write(
    `Node.js ${process.versions.node}. Except in "quick", each call waits ${usual.waitMs} ms.\n` +
      "CPU is how busy the whole machine was. Near 100%, the machine may have limited the rates.\n",
  );
  for (const name of options.rows) {
    const title = name === "quick" ? quickTitle : rows[name].title;
    const cells = name === "quick" ? quickCells(options, plansFor) : cellsOf(rows[name], options, plansFor);
    await runCells(`${name}: ${title}`, cells, options.places);
  }
  if (!process.exitCode)
    process.stdout.write("\nNo event was lost or doubled, and all keys kept their order.\n");
}

function cellsOf(row: Row, { ways, replicas, sizes }: Options, plansFor: PlansFor): Cell[] {
  const chosen = row.ways.filter((way) => ways.includes(way));
  return replicas
    .flatMap((count) => chosen.flatMap((way) => plansFor(way, count)))
    .map((plan) => {
      const labels = { way: plan.way, replicas: String(plan.replicas), inbox: plan.side.name };
      return {
        name: Object.values(labels).join(" "),
        weight: row.weight * plan.replicas,
        measure: async () => (await row.measure(plan, sizes)).map((line) => ({ ...labels, ...line })),
      };
    });
}

function quickCells({ ways, sizes }: Options, plansFor: PlansFor): Cell[] {
  return quickCases
    .filter(({ way }) => ways.includes(way))
    .map((one) => ({
      name: one.name,
      weight: Infinity,
      measure: () => measureQuick(one, plansFor(one.way, 1), sizes),
    }));
}

async function chartOf(plans: readonly Plan[], { sizes, places }: Options): Promise<string> {
  const timeline = timelineOf(sizes.scale);
  const follow = (plan: Plan): ReturnType<typeof followBacklog> => followBacklog(plan, timeline);
  const courses = places > 0 ? await Promise.all(plans.map(follow)) : [];
  for (const plan of plans.slice(courses.length)) courses.push(await follow(plan));
  const caption = `Traffic on ${courseKeys} keys goes on at half the capacity. The handler waits ${usual.waitMs} ms.`;
  return drawChart(courses, timeline, caption);
}
