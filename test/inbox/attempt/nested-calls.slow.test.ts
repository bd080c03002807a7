import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { seededRandom } from "../../../examples/demo/random.ts";
import type { HandlerContext, MessageHandler, Processed } from "../../../src/index.ts";
import { testSeed } from "../../support/seed.ts";
import { inTime, until } from "../../support/wait.ts";
import { testInbox } from "../support.ts";

/** A message, and the calls that its handler and callbacks make. */
interface Payment {
  readonly id: string;
  readonly key: string | undefined;
  readonly amount: number;
  readonly pauseMs: number;
  readonly calls: readonly Call[];
}

interface Call {
  readonly from: "handler" | "first callback" | "last callback";
  readonly how: "awaited" | "dropped" | "in a helper";
  readonly method: "process" | "processBatch" | "accept";
  readonly payments: readonly Payment[];
}

const accounts = 8;

/** Returns the payments that come from outside, and all of them. */
function generate(seed: number): { readonly first: Payment[]; readonly all: Payment[] } {
  const random = seededRandom(seed);
  const oneOf = <T>(...choices: T[]): T => random.pick(choices);
  const all: Payment[] = [];
  const anyKey = (): string => String(random.whole(0, accounts - 1));
  function payment(key: string | undefined, depth: number): Payment {
    const call = (how: Call["how"]): Call => ({
      from: oneOf("handler", "first callback", "last callback"),
      how,
      method: oneOf("process", "process", "process", "processBatch", "processBatch", "accept"),
      payments: Array.from({ length: oneOf(1, 1, 2) }, () =>
        // If these made calls, only the limit on unseen waits could end some deadlocks.
        payment(oneOf(key, key, anyKey(), anyKey(), undefined), how === "in a helper" ? 2 : depth + 1),
      ),
    });
    const calls = Array.from({ length: depth < 2 ? oneOf(0, 0, 1, 2) : 0 }, () =>
      call(oneOf("awaited", "awaited", "dropped", "in a helper")),
    );
    all.push({ id: `p${all.length}`, key, amount: random.whole(1, 1_000), pauseMs: oneOf(0, 0, 20), calls });
    return all.at(-1)!;
  }
  return { first: Array.from({ length: 8 }, () => payment(anyKey(), 0)), all };
}

/** A `processBatch` with other keys needs a lane, which the caller may have. Only `handlerTimeoutMs` ends that wait. */
const withoutLanes = (call: Call, own: string | undefined): Call =>
  call.method === "processBatch" && call.payments.some(({ key }) => key === undefined || key !== own)
    ? { ...call, method: "process" }
    : call;

const messageOf = ({ id, key }: Payment) => ({ producer: "shop", id, key, payload: "{}" });
const isTaken = (answers: readonly Processed[]): boolean => answers.every(({ settle }) => settle === "ack");

describe(
  "handlers and callbacks that call the inbox give the sum of all payments",
  { concurrency: 3 },
  () => {
    for (let seed = testSeed * 100; seed < testSeed * 100 + 6; seed++)
      test(`seed ${seed}`, async (t) => {
        const transactions = seed % 2 === 0 ? "own" : "shared";
        // A wait that only these limits end is a hang.
        const options = {
          transactions,
          handlerTimeoutMs: 600_000,
          limits: { slowStart: false, unseenAwaitMs: 600_000 },
        } as const;
        const { inbox, pool, effects, logged } = await testInbox(t, options, { max: 24 });
        await pool.query("create table counter (key text primary key, read int, cached int)");
        await pool.query("insert into counter select k, 0, 0 from generate_series(0, $1) k", [accounts - 1]);
        const { first, all } = generate(seed);
        const cache = new Map<string, number>();
        const loose: Promise<void>[] = [];

        function send({ method, payments }: Pick<Call, "method" | "payments">): Promise<Processed[]>[] {
          const messages = payments.map(messageOf);
          if (method === "accept") return [inbox.accept(messages)];
          if (method === "processBatch") return [inbox.processBatch(messages, handler)];
          return messages.map(async (message) => [await inbox.process(message, handler)]);
        }

        /** Delivers again as a broker does. */
        async function deliver(call: Pick<Call, "method" | "payments">, signal?: AbortSignal): Promise<void> {
          while (!isTaken((await Promise.all(send(call))).flat())) await sleep(10, undefined, { signal });
        }

        async function make(
          { key, calls }: Payment,
          from: Call["from"],
          signal?: AbortSignal,
        ): Promise<void> {
          for (const call of calls.filter((one) => one.from === from))
            if (call.how === "awaited") await deliver(withoutLanes(call, key), signal);
            else if (call.how === "in a helper") loose.push(deliver(call));
            else
              dropped.push({
                call,
                answer: inbox.processBatch(call.payments.map(messageOf), handler),
              });
        }

        async function book(
          { key, amount, pauseMs }: Payment,
          { tx, afterCommit }: HandlerContext,
        ): Promise<void> {
          if (key === undefined) return;
          const { rows } = await tx.query<{ read: number }>("select read from counter where key = $1", [key]);
          const [read, cached] = [rows[0]!.read + amount, (cache.get(key) ?? 0) + amount];
          await sleep(pauseMs);
          await tx.query("update counter set read = $2, cached = $3 where key = $1", [key, read, cached]);
          afterCommit(() => sleep(pauseMs).then(() => cache.set(key, cached)));
        }

        const dropped: { readonly call: Call; readonly answer: Promise<Processed[]> }[] = [];
        const handler: MessageHandler = async ({ id }, context) => {
          const payment = all.find((one) => one.id === id)!;
          await make(payment, "handler", context.signal);
          context.afterCommit(() => make(payment, "first callback"));
          await book(payment, context);
          await context.tx.query("insert into applied (message_id) values ($1)", [id]);
          context.afterCommit(() => make(payment, "last callback"));
        };

        const worker = inbox.work(handler);
        t.after(() => worker.stop());
        loose.push(deliver({ method: "processBatch", payments: first.slice(2) }));
        loose.push(deliver({ method: "process", payments: first.slice(0, 2) }));
        const missing = async (): Promise<Payment[]> => {
          for (const { call, answer } of dropped.splice(0))
            loose.push(sleep(100).then(async () => (isTaken(await answer) ? undefined : deliver(call))));
          const applied = await effects();
          return all.filter(({ id }) => !(id in applied));
        };
        await until(missing, ({ length }) => length === 0);
        await inTime("all calls ended", Promise.all(loose));

        const { rows } = await pool.query<{ key: string }>(
          "select key, read, cached from counter order by key",
        );
        const sums = rows.map(({ key }) => {
          const sum = all.reduce((total, one) => total + (one.key === key ? one.amount : 0), 0);
          return { key, read: sum, cached: sum };
        });
        assert.deepEqual(rows, sums, `${JSON.stringify([rows, sums])}\n${logged.join("\n")}`);
        assert.deepEqual(await effects(), Object.fromEntries(all.map(({ id }) => [id, 1])));
      });
  },
);
