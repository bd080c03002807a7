import { fork, type ChildProcess } from "node:child_process";
import { request, type OutgoingHttpHeaders } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { now, type Command, type Report, type Start, type Trap } from "../protocol.ts";

/** One process of the service. */
export interface Member {
  readonly start: Start;
  readonly child: ChildProcess;
  readonly ended: Promise<void>;
  readonly startedAt: number;
  /** Whether it takes requests. */
  ready: boolean;
  /** The id of the message that is about to kill it. */
  killedBy?: string;
  /** Whether it has come to the point of its last trap. */
  trapped: boolean;
}

export interface FleetOptions {
  readonly replicas: number;
  /** Says how to start the next process of a replica. */
  readonly next: (replica: number) => Start;
  readonly onReport: (report: Report, from: Start) => void;
  /** `failure` is what a process wrote that ended with an error. */
  readonly onEnd: (of: Member, signal: string | null, failure: string | undefined) => void;
}

const launcher = join(import.meta.dirname, "../service/launch.mjs");
/** In so short a life, optimizing code and collecting garbage cost more than they save. */
const execArgv = [
  "--no-opt",
  "--no-flush-bytecode",
  "--single-threaded",
  "--min-semi-space-size=16",
  "--no-wasm-tier-up",
  "--wasm-lazy-compilation",
];
/** A process that has ended with an error is replaced a little later. */
const backOffMs = 300;

/** The processes of the service. Each is replaced when it ends, as an orchestrator would do. */
export class Fleet {
  readonly members: Member[] = [];
  readonly #options: FleetOptions;
  #closed = false;

  constructor(options: FleetOptions) {
    this.#options = options;
  }

  start(): void {
    for (let replica = 0; replica < this.#options.replicas; replica++) this.#start(replica);
  }

  tell(command: Command): void {
    for (const { child } of this.members) child.send(command, () => undefined);
  }

  /** Resolves if the process comes to the point. */
  setTrap(member: Member, trap: Trap): Promise<void> {
    member.trapped = false;
    member.child.send(trap, () => undefined);
    return new Promise((resolve) => {
      member.child.on("message", ({ kind }: Report) => kind === "trapped" && resolve());
    });
  }

  async close(): Promise<void> {
    this.#closed = true;
    for (const { child } of this.members) child.kill("SIGKILL");
    await Promise.all(this.members.map(({ ended }) => ended));
  }

  #start(replica: number): void {
    const { next, onReport, onEnd } = this.#options;
    const start = next(replica);
    const child = fork(launcher, [JSON.stringify(start)], {
      execArgv,
      // NODE_EXTRA_CA_CERTS alone would double the cost of a start.
      env: {},
      stdio: ["ignore", "ignore", "pipe", "ipc"],
    });
    let said = "";
    child.stderr!.on("data", (chunk: Buffer) => (said += chunk.toString()));
    const ended = new Promise<void>((resolve) => {
      child.once("close", (code, signal) => {
        member.ready = false;
        if (!this.#closed) {
          onEnd(member, signal, code ? said : undefined);
          if (code) setTimeout(() => this.#closed || this.#start(replica), backOffMs);
          else this.#start(replica);
        }
        resolve();
      });
    });
    const member: Member = {
      start,
      child,
      ended,
      startedAt: now(),
      ready: false,
      trapped: false,
    };
    child.on("message", (report: Report) => {
      if (report.kind === "ready") member.ready = true;
      if (report.kind === "trapped") member.trapped = true;
      if (report.kind === "dying") member.killedBy = report.id;
      onReport(report, start);
    });
    this.members[replica] = member;
  }
}

/** The answer to a request. Its status is 0 if the connection failed, and `timeout` if the sender gave up. */
export interface Answer {
  readonly status: number | "timeout";
  readonly body?: string;
}

/** A 303 sends its caller on to the page that reports success. */
export const isSuccess = ({ status }: Answer): boolean =>
  status === 303 || (status !== "timeout" && status >= 200 && status < 300);

/** GitHub waits ten seconds. A busy machine gets more, but less than a handler's timeout. */
const senderTimeoutMs = 25_000;

/** Posts to a process. Never rejects. */
export function post(
  { start }: Member,
  path: string,
  body = "",
  own: OutgoingHttpHeaders = {},
): Promise<Answer> {
  const signal = AbortSignal.timeout(senderTimeoutMs);
  return new Promise<Answer>((resolve, reject) => {
    const headers = { "content-type": "application/json", ...own };
    request({ socketPath: start.socket, path, method: "POST", headers, agent: false, signal }, (response) => {
      text(response).then((answer) => resolve({ status: response.statusCode!, body: answer }), reject);
    })
      .on("error", reject)
      .end(body);
  }).catch((): Answer => ({ status: signal.aborted ? "timeout" : 0 }));
}
