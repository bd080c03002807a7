import { progress } from "../progress.ts";
import { benchServer } from "../setup.ts";
import type { Side } from "./job.ts";
import { startSide, type Sample, type Setting, type TakeTurn } from "./running-side.ts";
import type { Workload } from "./workloads.ts";

export interface Sizes {
  /** The messages that each process handles before it is measured. */
  readonly warmUp: number;
  readonly turns: number;
  /** A factor for the size of each turn. */
  readonly scale: number;
}

export interface Measured {
  readonly side: Side;
  readonly samples: Sample[];
}

/** Shared transactions are about this much faster, so they get more messages for turns of the same length. */
const sharedFactor = 8;

const factorOf = ({ shared }: Side): number => (shared ? sharedFactor : 1);

/** Warms up each side, and then lets the sides take short turns, so that all meet the same noise. */
export async function measure(workload: Workload, sizes: Sizes, brokers: string[] = []): Promise<Measured[]> {
  const server = await benchServer();
  const endSteps = [server.stop];
  const setting: Setting = { serverUrl: server.url, brokers, atEnd: (step) => void endSteps.unshift(step) };
  try {
    const running: (Measured & { readonly take: TakeTurn; readonly count: number })[] = [];
    for (const side of workload.sides) {
      const take = await startSide(side, workload, setting);
      running.push({ side, samples: [], take, count: workload.turnSize * sizes.scale * factorOf(side) });
    }
    progress("warming up");
    // In turns too. A side that waited for the whole warm-up of another would lose its idle connections.
    for (let left = sizes.warmUp; left > 0; left -= 1_000)
      for (const { side, take } of running)
        await take(Math.min(left, 1_000) * workload.replicas * factorOf(side));
    for (let turn = 1; turn <= sizes.turns; turn++) {
      progress(`turn ${turn} of ${sizes.turns}`);
      // The order alternates, so that a machine that gets slower or faster favours no side.
      for (const { samples, take, count } of turn % 2 === 1 ? running : running.toReversed())
        samples.push(await take(count, workload.perSecond));
    }
    return running;
  } finally {
    progress("");
    for (const step of endSteps) await step();
  }
}
