import { fork, type Serializable } from "node:child_process";
import { once } from "node:events";
import { bundle } from "../scripts/bundle.ts";

/** A measured process, which answers each request with one message. */
export interface RunningProgram<Request> {
  readonly pid: number;
  /** The port for webhooks. */
  readonly port: number | undefined;
  /** Sends a request when the earlier requests have their answers. Rejects if the process ends or hangs. */
  ask<Answer>(request: Request): Promise<Answer>;
  stop(): Promise<void>;
}

const answerTimeoutMs = 120_000;

/** Starts a TypeScript file with the job as its argument, and waits until it says that it is ready. */
export async function startProgram<Request extends Serializable>(
  file: string,
  job: { readonly name: string },
  execArgv: string[] = [],
): Promise<RunningProgram<Request>> {
  const child = fork(await bundle(file), [JSON.stringify(job)], { execArgv });
  const exited = once(child, "exit");

  async function answer<Answer>(): Promise<Answer> {
    const timer = setTimeout(() => child.kill("SIGKILL"), answerTimeoutMs);
    const ended = exited.then(() => {
      throw new Error(
        `The process of "${job.name}" ${child.killed ? "did not answer in time" : "has ended"}.`,
      );
    });
    const message = await Promise.race([once(child, "message"), ended]).finally(() => clearTimeout(timer));
    return message[0] as Answer;
  }

  const { port } = await answer<{ port?: number }>();
  let last: Promise<unknown> = Promise.resolve();
  return {
    pid: child.pid!,
    port,
    ask<Answer>(request: Request) {
      const answered = last.then(() => {
        child.send(request);
        return answer<Answer>();
      });
      last = answered;
      return answered;
    },
    async stop() {
      child.kill("SIGKILL");
      await exited;
    },
  };
}
