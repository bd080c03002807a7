import type { Played } from "./play.ts";
import type { Scenario } from "./scenario.ts";

const linesOf = ({ jobs, neighbor, ...scenario }: Scenario): string[] => [
  ...[scenario, ...jobs].map((one) => JSON.stringify(one)),
  ...(neighbor === undefined ? [] : linesOf(neighbor)),
];

/** Prints each seed that breaks, and a line for each story at the end. */
export class Report {
  readonly #options: string;
  readonly #isVerbose: boolean;
  readonly #stories = new Map<string, Omit<Played, "diary">[]>();
  readonly #startedAt = performance.now();
  #held = 0;
  #broken = 0;

  /** `options`: what a replay needs besides its seed. */
  constructor(options: string, isVerbose: boolean) {
    this.#options = options;
    this.#isVerbose = isVerbose;
  }

  add({ diary, ...played }: Played): void {
    const { scenario } = played;
    const story = `${scenario.part} ${scenario.story}`;
    this.#stories.set(story, [...(this.#stories.get(story) ?? []), played]);
    if (this.#isVerbose) console.log([...linesOf(scenario), ...diary].join("\n"));
    if (played.faults.length === 0) return void this.#held++;
    const events = [
      story,
      scenario.trouble?.kind,
      scenario.isScheduled && "runDue",
      scenario.neighbor && "two consumers",
      scenario.webhooks && "webhooks",
    ]
      .filter(Boolean)
      .join(", ");
    this.breaks(
      scenario.seed,
      `(${events}) ${played.faults.map(({ kind, text }) => `${kind}: ${text}`).join("; ")}`,
    );
  }

  breaks(seed: number, why: string): void {
    this.#broken++;
    console.log(
      `seed ${seed} BREAKS ${why}\n  npm run progress -- --only ${seed} ${this.#options} --verbose`,
    );
  }

  /** Returns whether all seeds have held. */
  finish(): boolean {
    for (const [story, all] of [...this.#stories].sort(([a], [b]) => a.localeCompare(b))) {
      const sum = (name: "calls" | "statements"): number => all.reduce((total, one) => total + one[name], 0);
      const broken = all.filter(({ faults }) => faults.length > 0).length;
      const longest = Math.max(...all.map(({ longestWaitMs }) => longestWaitMs));
      const perCall = (sum("statements") / sum("calls")).toFixed(1);
      console.log(
        `${story.padEnd(28)}${broken} of ${all.length} break, longest wait ${longest} ms, ${perCall} statements a call`,
      );
    }
    const played = [...this.#stories.values()].flat();
    const shared = played.filter(({ scenario }) => scenario.neighbor !== undefined).length;
    const stored = played.reduce((total, one) => total + one.storedWebhooks, 0);
    console.log(`${shared} seeds had two consumers, and ${stored} webhooks were stored.`);
    const seconds = Math.round((performance.now() - this.#startedAt) / 1_000);
    console.log(`${this.#held} seeds hold, and ${this.#broken} break (${seconds} s).`);
    return this.#broken === 0;
  }
}
