// Runs a program, and keeps a trace of what each of its calls has reported.
import { setTimeout as sleep } from "node:timers/promises";
import { ignore } from "../../../src/errors.ts";
import type { Client, Handle } from "./clients.ts";
import { has, type Kind, type Program, type Step } from "./program.ts";

/** An error that the program has thrown itself. */
export class Planned extends Error {}

export interface Call {
  readonly kind: Kind;
  /** The transactions around it, the innermost last. */
  readonly within: readonly Call[];
  /** The names of its rows, its effect or its callback. */
  readonly names: readonly string[];
  /** Ticks of the trace. */
  readonly began: number;
  ended?: number;
  /** For a transaction: when its own steps ended. */
  bodyEnded?: number;
  ok?: boolean;
  error?: unknown;
  /** For a read that found nothing: the write before it. */
  missed?: Call | undefined;
  readonly isInTimer: boolean;
  /** See `Client.watchFlush`. */
  isFlushDropped?: (() => boolean) | undefined;
}

export interface Trace {
  readonly calls: Call[];
  /** The names of the callbacks that were called. */
  readonly callbacks: string[];
  /** Settles as the handler does. */
  readonly ended: Promise<void>;
  /** How many calls and branches are still running. */
  open: number;
  endedAt?: number;
  ok?: boolean;
  error?: unknown;
}

/** What a program can use: a handler's context, or its counterpart without the inbox. */
export interface World {
  readonly client: Client;
  readonly db: Handle;
  readonly global: (own: Handle) => Handle;
  readonly query: (text: string) => PromiseLike<unknown>;
  readonly send: (id: string) => unknown;
  readonly afterCommit: (callback: () => void) => unknown;
  /** Resolves after the handler's time limit. */
  readonly timeOut: () => Promise<unknown>;
  readonly kill: () => Promise<unknown>;
  /** Resolves when the message has its outcome. */
  readonly decided: Promise<unknown>;
}

interface Scope {
  readonly handle: Handle;
  readonly within: readonly Call[];
  readonly isInTimer?: boolean;
  lastWrite?: Call;
}

/** The time limit of a handler that has a slow step. */
export const shortLimitMs = 300;

/** Begins to run a program. The names of its rows, effects and callbacks start with `prefix`. */
export function interpret(program: Program, prefix: string, world: World): Trace {
  const { client } = world;
  const state = { calls: [] as Call[], callbacks: [] as string[], open: 0 };
  let tick = 0;
  let named = 0;
  // A promise with a second listener hides that the handler awaits a write, and that write is then not refused.
  const showsAwaits = has(program, "outside");

  function counted<T>(work: Promise<T>): Promise<T> {
    const close = (): void => void state.open--;
    state.open++;
    if (showsAwaits) return work.finally(close);
    work.then(close, close);
    return work;
  }

  async function traced(kind: Kind, scope: Scope, count: number, work: (call: Call) => unknown) {
    const names = Array.from({ length: count }, () => `${prefix}/${++named}`);
    const call: Call = {
      kind,
      within: scope.within,
      names,
      began: ++tick,
      isInTimer: scope.isInTimer === true,
    };
    state.calls.push(call);
    try {
      await work(call);
      return Object.assign(call, { ok: true });
    } catch (error) {
      Object.assign(call, { ok: false, error });
      throw error;
    } finally {
      call.ended = ++tick;
    }
  }

  async function inOrder(body: readonly Step[], scope: Scope): Promise<void> {
    const own = { ...scope };
    for (const step of body) await run(step, own);
  }

  async function run({ kind, via, ms, body = [] }: Step, scope: Scope): Promise<unknown> {
    const db = via === "global" ? world.global(scope.handle) : scope.handle;
    const calls = (count: number, work: (...names: string[]) => unknown) =>
      traced(kind, scope, count, ({ names }) => work(...names));
    const writes = async (count: number, work: (...names: string[]) => unknown) =>
      (scope.lastWrite = await calls(count, work));
    // MikroORM also flushes before a read.
    const flushing = (count: number, work: (call: Call) => unknown) =>
      traced(kind, scope, count, (call) => ((call.isFlushDropped = client.watchFlush?.(db)), work(call)));
    const branches = () => body.map((step) => counted(run(step, { ...scope })));
    const query = via === "tx" ? world.query : (text: string) => client.query(db, text);
    switch (kind) {
      case "write":
      case "halfway":
        return writes(1, (id) => client[kind]!(db, id));
      case "raw":
        return writes(1, (id) => query(`insert into account (id) values ('${id}')`));
      case "relation":
        return (scope.lastWrite = await flushing(2, ({ names }) =>
          client.relation!(db, names[0]!, names[1]!),
        ));
      case "batch":
        return writes(2, (id, other) => client.batch!(db, id, other));
      case "note":
        return calls(1, (id) => client.note!(id));
      case "persist":
        return calls(1, (id) => client.persist!(db, id));
      case "duplicate":
        return calls(0, () => client.write(db, "taken"));
      case "missing":
        return flushing(0, () => client.missing(db));
      case "read":
        return flushing(0, async (call) => {
          if (!(await client.read(db, scope.lastWrite?.names[0] ?? "taken"))) call.missed = scope.lastWrite;
        });
      case "send":
        return calls(1, world.send);
      case "afterCommit":
        return calls(1, (name) => world.afterCommit(() => void state.callbacks.push(name)));
      case "wait":
        return ms === 0 ? new Promise(setImmediate) : sleep(ms);
      case "throw":
        throw new Planned("The program throws.");
      case "slow":
        return world.timeOut();
      case "slowQuery":
        return calls(0, () => query(`do $$ begin perform pg_sleep(${(1.2 * shortLimitMs) / 1_000}); end $$`));
      case "kill":
        return calls(0, world.kill);
      case "sequence":
        return inOrder(body, scope);
      case "all":
        return Promise.all(branches());
      case "allSettled":
        return Promise.allSettled(branches());
      case "try":
        return inOrder(body, scope).catch(ignore);
      case "float":
        return void counted(inOrder(body, scope));
      case "timer":
        return void counted(world.decided.then(() => inOrder(body, { ...scope, isInTimer: true })));
      case "transaction":
      case "manual":
      case "outside":
        return traced(kind, scope, 0, (call) => {
          const work = (handle: Handle): Promise<void> => {
            call.isFlushDropped = client.watchFlush?.(handle);
            return inOrder(body, { ...scope, handle, within: [...scope.within, call] }).finally(
              () => (call.bodyEnded = ++tick),
            );
          };
          return kind === "outside" ? client.own(work) : client[kind]!(db, work);
        });
    }
  }

  const ended = counted(inOrder(program.body, { handle: world.db, within: [] }));
  const told = ended.then(
    () => void Object.assign(trace, { ok: true, endedAt: ++tick }),
    (error: unknown) => {
      Object.assign(trace, { ok: false, error, endedAt: ++tick });
      if (showsAwaits) throw error;
    },
  );
  const trace: Trace = Object.assign(state, { ended: showsAwaits ? told : ended });
  return trace;
}
