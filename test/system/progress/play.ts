import { randomFor } from "../simulation/chance.ts";
import { Books, isRunning, type Fault } from "./judge/books.ts";
import { judgeEnding } from "./judge/ending.ts";
import { reportWait } from "./judge/explain.ts";
import { Spin } from "./judge/spin.ts";
import { tickMs, Waits } from "./judge/waits.ts";
import { routesOf, type Scenario, type Slots } from "./scenario.ts";
import { runApplication } from "./world/application.ts";
import { sleep } from "./world/clock.ts";
import { consumerOf } from "./world/consumer.ts";
import { Link } from "./world/link.ts";
import type { Network } from "./world/network.ts";
import type { Product } from "./world/product.ts";
import { Replica } from "./world/replica.ts";

/** What all seeds of a player share. */
export interface Stage {
  readonly network: Network;
  readonly url: string;
  readonly slots: Slots;
  readonly product: Product;
  /** The release that the last replica runs, if it differs. */
  readonly beside: Product | undefined;
}

export interface Played {
  readonly scenario: Scenario;
  readonly faults: readonly Fault[];
  readonly diary: readonly string[];
  readonly longestWaitMs: number;
  readonly calls: number;
  readonly statements: number;
}

/** What is not done by then counts as lost. */
const longestMs = 150_000;
const longestStopMs = 60_000;
/** An older release has waits and late calls of its own. */
const judgedBeside = new Set(["never done", "loss", "double", "order", "overlap", "error"]);

/** Plays one scenario, and judges it. */
export async function play(stage: Stage, scenario: Scenario): Promise<Played> {
  const { network, url, slots, product, beside } = stage;
  await network.outside((database) => database.reset());
  network.random = randomFor(scenario.seed, "network");
  const chance = randomFor(scenario.seed, "product");
  Math.random = () => chance.next();
  const books = new Books(scenario);
  const fail = (error: unknown): void => books.fault("error", (error as Error).stack ?? String(error));
  process.on("unhandledRejection", fail);
  const replicas = Array.from({ length: scenario.replicas }, (_, number) => {
    const own = number === scenario.replicas - 1 ? (beside ?? product) : product;
    return new Replica({ product: own, books, link: new Link(network), url, number });
  });
  const link = new Link(network);
  const pool = link.pool(url, 8);
  const routes = [...new Set(replicas.flatMap(({ number }) => routesOf(scenario, number)))];
  const consumer = consumerOf({ product, books, pool, replica: -1, routes });
  const waits = new Waits(books, slots, replicas);
  const spin = new Spin(books);
  const statementsSoFar = (): number => replicas.reduce((sum, one) => sum + one.link.statements, 0);
  const applied = async (): Promise<string[]> =>
    (
      await network.outside((database) =>
        database.rows<{ id: string }>("select id from applied order by turn"),
      )
    ).map(({ id }) => id);
  const isDone = async (): Promise<boolean> =>
    [...books.entries.values()].every((entry) => books.isOver(entry)) &&
    !books.calls.some(isRunning) &&
    (scenario.part === "relay" || new Set(await applied()).size === books.entries.size);

  await consumer.store();
  for (const replica of replicas) await replica.start();
  books.open();
  const statementsOfStart = statementsSoFar();
  let isActing = true;
  void Promise.all([
    runApplication({ books, consumer, pool, replicas }),
    scenario.trouble && replicas[0]!.suffer(scenario.trouble),
  ])
    .catch(fail)
    .finally(() => (isActing = false));
  while (books.time < longestMs && (isActing || !(await isDone()))) {
    await sleep(tickMs);
    spin.tick(replicas.map((one) => one.link.transactions));
    for (const entry of waits.tick().slice(0, 3))
      await network.outside((database) => reportWait(database, books, waits, entry));
  }
  const statements = statementsSoFar() - statementsOfStart;
  // A double or a call after a cancel may still come.
  await sleep(1_500);

  const stopping = Promise.all([
    ...replicas.map((one) => one.stop()),
    consumer.close().then(() => pool.end()),
  ]);
  if ((await Promise.race([stopping.catch(fail), sleep(longestStopMs)])) === true)
    books.fault("error", "A replica does not stop.");
  for (const one of [link, ...replicas.map((replica) => replica.link)]) one.cut();
  await sleep(1);
  judgeEnding(books, await applied());
  process.off("unhandledRejection", fail);
  const faults = [...books.faults.values()].filter(
    ({ kind }) => beside === undefined || judgedBeside.has(kind),
  );
  return {
    scenario,
    faults,
    diary: books.diary,
    longestWaitMs: waits.longestMs,
    calls: books.calls.length,
    statements,
  };
}
