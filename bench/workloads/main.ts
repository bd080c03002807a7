import { fork, type ChildProcess } from "node:child_process";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { bundle } from "../../scripts/bundle.ts";
import { admin, benchServer, median } from "../setup.ts";
import type { Figures, Job } from "./measure.ts";
import { workloads } from "./workloads.ts";

/** One round: the two consumers, one right after the other. */
interface Pair {
  readonly hand: Figures;
  readonly inbox: Figures;
}

/** Node.js needs some 20,000 messages until it has compiled their path. */
const compilingMs = 12_000;

/**
 * `npm run bench -- workloads [--only WORD] [--delay MS] [--statements plain|named] [--rounds N] [--bare] [--quick] [--json]`: the inbox
 * against transactions by hand. Both sides send plain statements, or both name them. `--bare`: only the inbox's statements, in its place.
 */
export async function benchWorkloads(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: "string", multiple: true, default: [""] },
      delay: { type: "string", multiple: true, default: ["0", "1"] },
      statements: { type: "string", multiple: true, default: ["plain", "named"] },
      rounds: { type: "string" },
      bare: { type: "boolean", default: false },
      quick: { type: "boolean", default: false },
      json: { type: "boolean", default: false },
    },
  });
  const names = Object.keys(workloads).filter((name) => values.only.some((word) => name.includes(word)));
  if (names.length === 0) throw new Error(`--only takes a part of: ${Object.keys(workloads).join("; ")}`);
  if (!values.statements.every((kind) => kind === "plain" || kind === "named"))
    throw new Error("--statements takes plain or named.");
  const cases = names
    .flatMap((workload) => values.statements.map((statements) => ({ workload, statements })))
    .filter(({ workload, statements }) => statements === "plain" || workloads[workload]!.named !== false)
    .filter(
      ({ workload }) =>
        !values.bare || (workloads[workload]!.returned ?? workloads[workload]!.orm) === undefined,
    );
  const rounds = Number(values.rounds ?? (values.quick ? 1 : 3));
  const times = values.quick ? { warmUpMs: 0, ms: 500 } : { warmUpMs: 1_000, ms: 3_000 };
  const children = new Map<string, ChildProcess>();
  const program = await bundle(join(import.meta.dirname, "job.ts"));
  const server = await benchServer();

  /** Measures in a process that has run for a while. Workloads without an ORM share theirs. */
  async function run(job: Omit<Job, "url">): Promise<Figures> {
    const name = `${job.consumer} ${workloads[job.workload]!.orm === undefined ? "" : job.workload}`;
    let child = children.get(name);
    if (child === undefined) {
      children.set(name, (child = fork(program, { execArgv: [] })));
      if (!values.quick) await runIn(child, { ...job, delayMs: 0, ms: compilingMs });
    }
    return runIn(child, job);
  }

  async function runIn(child: ChildProcess, job: Omit<Job, "url">): Promise<Figures> {
    const database = `bench_workloads_${process.pid}`;
    await admin(server.url, [`create database ${database}`]);
    try {
      const url = Object.assign(new URL(server.url), { pathname: `/${database}` }).href;
      return await new Promise<Figures>((resolve, reject) => {
        child.removeAllListeners("exit").once("exit", () => reject(new Error(`${job.workload} failed.`)));
        child.once("message", resolve).send({ ...job, url });
      });
    } finally {
      await admin(server.url, [`drop database ${database} with (force)`]);
    }
  }

  try {
    for (const delayMs of values.delay.map(Number)) {
      for (const { workload, statements } of cases) {
        const pairs: Pair[] = [];
        for (let seed = 1; seed <= rounds; seed++) {
          const job = { workload, named: statements === "named", delayMs, seed, ...times };
          pairs.push({
            hand: await run({ ...job, consumer: "by hand" }),
            inbox: await run({ ...job, consumer: values.bare ? "bare" : "inbox" }),
          });
        }
        console.log(
          values.json
            ? JSON.stringify({ workload, statements, delayMs, pairs })
            : `${workload}, ${statements}, ${delayMs} ms: ${summary(pairs)}${delayMs > 0 ? limitOf(workload) : ""}`,
        );
      }
    }
  } finally {
    for (const child of children.values()) child.kill();
    await server.stop();
  }
}

/** What round trips allow: nine connections with one more than the handler's, against ten with three more. */
function limitOf(workload: string): string {
  const { roundTrips } = workloads[workload]!;
  if (roundTrips === undefined) return "";
  return `; round trips allow ${((0.9 * (roundTrips + 3)) / (roundTrips + 1)).toFixed(2)}`;
}

function summary(pairs: readonly Pair[]): string {
  const ratios = pairs.map(({ hand, inbox }) => inbox.rate / hand.rate);
  const both = (figure: (one: Figures) => number): string =>
    (["inbox", "hand"] as const)
      .map((side) => Math.round(median(pairs.map((pair) => figure(pair[side])))))
      .join(" against ");
  const sum = (name: "failed" | "count"): number =>
    pairs.reduce((total, { inbox }) => total + (inbox.application?.[name] ?? 0), 0);
  const parts = [
    `${median(ratios).toFixed(2)} times by hand (${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)})`,
    `${both(({ rate }) => rate)} a second`,
    `${both(({ cpuUs }) => cpuUs)} µs in Node`,
    `at most ${Math.round(Math.max(...pairs.map(({ inbox }) => inbox.peakMb)))} MB`,
  ];
  if (sum("count") > 0)
    parts.push(
      `application: p99 ${both(({ application }) => application!.p99Ms)} ms, ${sum("failed")} of ${sum("count")} failed`,
    );
  return parts.join("; ");
}
