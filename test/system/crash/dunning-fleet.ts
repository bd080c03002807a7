import { fork, type ChildProcess } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { join } from "node:path";
import { bundle } from "../../../scripts/bundle.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import type { TestServer } from "../../support/server.ts";
import { inTime, until } from "../../support/wait.ts";
import type { Told, Trap } from "./dunning-replica.ts";

interface Replica {
  readonly child: ChildProcess;
  port?: number;
  isSet?: boolean;
}

/** Two replicas of the billing service. One that ends is replaced. */
export interface Fleet {
  /** The effect ids of the mails that each invoice has got. */
  readonly mails: ReadonlyMap<number, ReadonlySet<string>>;
  /** Posts a webhook to the next replica, and ignores the answer. */
  post(route: string, body: object): Promise<void>;
  /** Sets a trap in both replicas, and calls `cause`. Resolves when the victim is dead, and PostgreSQL runs. */
  kill(trap: Trap, cause: () => Promise<unknown>): Promise<void>;
}

export async function startFleet(t: Scope, server: TestServer): Promise<Fleet> {
  const program = await bundle(join(import.meta.dirname, "dunning-replica.ts"));
  const mails = new Map<number, Set<string>>();
  const sprung = new EventEmitter();
  const replicas: Replica[] = [];
  let [isOver, turn, said] = [false, 0, ""];

  function start(at: number): void {
    const child = fork(program, [server.url], { execArgv: [], stdio: ["ignore", "inherit", "pipe", "ipc"] });
    const replica: Replica = (replicas[at] = { child });
    child.stderr!.on("data", (chunk) => (said += String(chunk)));
    child.on("message", (told: Told) => {
      if ("effectId" in told) mails.set(told.invoice, new Set(mails.get(told.invoice)).add(told.effectId));
      else if ("killsServer" in told) sprung.emit("server");
      else Object.assign(replica, told);
    });
    child.once("exit", (_, signal) => {
      if (signal === "SIGKILL") sprung.emit("process");
      if (!isOver) start(at);
    });
  }
  const tell = (trap?: Trap): void => {
    for (const { child } of replicas) child.send({ trap }, () => undefined);
  };
  const all = (holds: (replica: Replica) => unknown): Promise<unknown> =>
    until(
      () => replicas.every(holds),
      Boolean,
      () => said,
    );

  onTestEnd(t, async () => {
    isOver = true;
    await Promise.all(replicas.map(({ child }) => (child.kill("SIGKILL"), once(child, "exit"))));
  });
  start(0);
  start(1);
  await all(({ port }) => port);
  return {
    mails,
    async post(route, body) {
      const { port } = replicas[turn++ % 2]!;
      if (port === undefined) return;
      await fetch(`http://127.0.0.1:${port}/webhooks/${route}`, {
        method: "POST",
        body: JSON.stringify(body),
      })
        .then((response) => response.arrayBuffer())
        .catch(() => undefined);
    },
    async kill(trap, cause) {
      await all(({ port }) => port);
      for (const replica of replicas) replica.isSet = false;
      const happened = once(sprung, trap.victim);
      tell(trap);
      await all(({ isSet }) => isSet);
      await cause();
      await inTime(`a replica comes to ${JSON.stringify(trap)}`, happened, () => said);
      tell();
      if (trap.victim === "process") return;
      await server.kill();
      await server.restart();
    },
  };
}
