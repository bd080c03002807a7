import { randomFor } from "../simulation/chance.ts";
import { Books, type Fault } from "./judge/books.ts";
import { judgeEnding } from "./judge/ending.ts";
import { reportWait } from "./judge/explain.ts";
import { Spin } from "./judge/spin.ts";
import { tickMs, Waits } from "./judge/waits.ts";
import type { Scenario, Slots } from "./scenario.ts";
import { sleep } from "./world/clock.ts";
import { Deployment } from "./world/deployment.ts";
import type { Network } from "./world/network.ts";
import type { Product } from "./world/product.ts";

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
  readonly storedWebhooks: number;
  readonly statements: number;
}

/** What is not done by then counts as lost. */
const longestMs = 150_000;
const longestStopMs = 60_000;
/** An older release has waits and late calls of its own. */
const judgedBeside = new Set(["never done", "loss", "double", "order", "overlap", "wrong receiver", "error"]);

/** Plays one scenario, and judges it. */
export async function play(stage: Stage, scenario: Scenario): Promise<Played> {
  const { network, slots, beside } = stage;
  await network.outside((database) => database.reset());
  network.random = randomFor(scenario.seed, "network");
  const chance = randomFor(scenario.seed, "product");
  Math.random = () => chance.next();
  const diary: string[] = [];
  const scenarios = scenario.neighbor === undefined ? [scenario] : [scenario, scenario.neighbor];
  const allBooks = new Map(scenarios.map((one) => [one.consumer, new Books(one, diary)]));
  const books = allBooks.get(scenario.consumer)!;
  const fail = (error: unknown): void => books.fault("error", (error as Error).stack ?? String(error));
  process.on("unhandledRejection", fail);
  const deployments = [...allBooks.values()].map((own) => new Deployment({ ...stage, books: own, allBooks }));
  // Each consumer is judged as if it were alone, so the other one excuses no wait.
  const judges = deployments.map(({ books, replicas }) => ({
    books,
    replicas,
    waits: new Waits(books, slots, replicas),
    spin: new Spin(books),
  }));
  const statementsSoFar = (): number => deployments.reduce((sum, one) => sum + one.statements, 0);
  const applied = async (): Promise<string[]> =>
    (
      await network.outside((database) =>
        database.rows<{ id: string }>("select id from applied order by turn"),
      )
    ).map(({ id }) => id);
  const isDone = async (): Promise<boolean> =>
    judges.every(({ books }) => books.areAllOver()) &&
    (scenario.part === "relay" || new Set(await applied()).size === books.entries.size);

  for (const one of scenario.isNeighborFirst ? deployments.toReversed() : deployments) await one.prepare();
  for (const one of allBooks.values()) one.open();
  const statementsOfStart = statementsSoFar();
  let isActing = true;
  void Promise.all(deployments.map((one) => one.act()))
    .catch(fail)
    .finally(() => (isActing = false));
  while (books.time < longestMs && (isActing || !(await isDone()))) {
    await sleep(tickMs);
    for (const { books, replicas, waits, spin } of judges) {
      spin.tick(replicas.map((one) => one.link.transactions));
      for (const entry of waits.tick().slice(0, 3))
        await network.outside((database) => reportWait(database, books, waits, entry));
    }
  }
  const statements = statementsSoFar() - statementsOfStart;
  // A double or a call after a cancel may still come.
  await sleep(1_500);

  const stopping = Promise.all(deployments.map((one) => one.stop()));
  if ((await Promise.race([stopping.catch(fail), sleep(longestStopMs)])) === true)
    books.fault("error", "A replica does not stop.");
  for (const one of deployments) one.cut();
  await sleep(1);
  for (const one of allBooks.values()) judgeEnding(one, await applied());
  process.off("unhandledRejection", fail);
  const faults = [...allBooks].flatMap(([name, one]) =>
    [...one.faults.values()]
      .filter(({ kind }) => beside === undefined || judgedBeside.has(kind))
      .map(({ kind, text }) => ({ kind, text: allBooks.size > 1 ? `in ${name}, ${text}` : text })),
  );
  return {
    scenario,
    faults,
    diary,
    longestWaitMs: Math.max(...judges.map(({ waits }) => waits.longestMs)),
    calls: judges.reduce((sum, one) => sum + one.books.calls.length, 0),
    storedWebhooks: books.storedWebhooks,
    statements,
  };
}
