// Generated handlers run through the inbox, and in a transaction each. The tables must be the same afterwards.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type pg from "pg";
import { statement, type MessageHandler } from "../../../src/index.ts";
import type { MessageInput } from "../../../src/message/message.ts";
import { testPool } from "../../support/postgres.ts";
import { testRandom } from "../../support/seed.ts";
import { runOf } from "../memory-run.ts";
import { listen, message, testInbox } from "../support.ts";
import { byKey, ordered, plain, reset, tables, unordered, views } from "./differential-steps.ts";
import type { Text, Tools } from "./differential-steps.ts";
import type { TestRoute } from "../../support/route.ts";

const all = { ...unordered, ...byKey, ...ordered };
const styles = ["returned", "at once", "in turn"] as const;
const count = 80;
/** How many callers use `process` or HTTP at the same time. */
const callers = 5;

/** The work of one message. */
interface Body {
  readonly key: string;
  readonly steps: readonly string[];
}

/** Stays synchronous unless a step is not. */
function statementsFor(n: number, { key, steps }: Body, tools: Tools): Text[] | Promise<Text[]> {
  const parts = steps.map((name) => all[name]!(n, key, tools));
  if (!parts.some((part) => part instanceof Promise)) return (parts as Text[][]).flat();
  return Promise.all(parts.map((part) => Promise.resolve(part))).then((lists) => lists.flat());
}

/** Resolves with the numbers of the messages that were committed. */
async function byHand(pool: pg.Pool, bodies: readonly Body[], outside: pg.Pool): Promise<number[]> {
  const client = await pool.connect();
  const cache = new Map<string, number>();
  const committed: number[] = [];
  for (const [n, body] of bodies.entries()) {
    const callbacks: (() => unknown)[] = [];
    const query: Tools["query"] = (text, values) => client.query(text, values);
    await client.query("begin");
    const texts = await statementsFor(n, body, {
      query,
      outside,
      cache,
      afterCommit: (call) => callbacks.push(call),
    });
    for (const text of texts) await query(...text).catch(() => undefined);
    const answer = await client.query("commit").catch(() => undefined);
    if (answer?.command !== "COMMIT") continue;
    committed.push(n);
    for (const callback of callbacks) await callback();
  }
  client.release();
  return committed;
}

function handlerFor(
  bodies: readonly Body[],
  style: (typeof styles)[number],
  outside: pg.Pool,
): MessageHandler {
  const cache = new Map<string, number>();
  return (given, { tx, afterCommit }) => {
    const n = Number(given.id);
    const query: Tools["query"] = (text, values) => tx.query(text, values);
    const send = (texts: Text[]): unknown => {
      if (style === "returned") return texts.map((text) => statement(...text));
      if (style === "at once") return Promise.all(texts.map((text) => query(...text)));
      return texts.reduce<Promise<unknown>>(
        (before, text) => before.then(() => query(...text)),
        Promise.resolve(),
      );
    };
    const texts = statementsFor(n, bodies[n]!, { query, outside, cache, afterCommit });
    return texts instanceof Promise ? texts.then(send) : send(texts);
  };
}

interface Sending {
  readonly inbox: TestRoute;
  readonly handler: MessageHandler;
  readonly messages: readonly MessageInput[];
  /** The same messages for callers that work at the same time. Each sends its own in order. */
  readonly shares: readonly (readonly MessageInput[])[];
}

/** Each way delivers every message, and some of them twice. */
const ways: Record<string, (t: TestContext, sending: Sending) => Promise<unknown>> = {
  async run(t, { inbox, handler, messages }) {
    const run = runOf(t, inbox, handler);
    await run.deliver(messages);
    await run.stop();
  },
  process: (_, { inbox, handler, shares }) =>
    Promise.all(
      shares.map(async (share) => {
        for (const one of share) await inbox.process(one, handler);
      }),
    ),
  HTTP(_, { inbox, handler, shares }) {
    const receiver = inbox.open(handler).receiver();
    const headers = { "content-type": "application/cloudevents-batch+json" };
    const post = (events: readonly MessageInput[]): Promise<Response> => {
      const list = events.map(({ producer, id, key }) => ({
        specversion: "1.0",
        type: "generated",
        source: producer,
        id,
        partitionkey: key,
      }));
      return receiver(
        new Request("http://localhost/", { method: "POST", headers, body: JSON.stringify(list) }),
      );
    };
    return Promise.all(
      shares.map(async (share) => {
        for (const one of share.slice(0, 5)) await post([one]);
        if (share.length > 5) await post(share.slice(5));
      }),
    );
  },
};

const shapes = Object.keys(all);

for (const [way, send] of Object.entries(ways)) {
  test(
    `${way}: generated handlers leave the same tables as with a transaction for each message`,
    { timeout: 600_000 },
    async (t) => {
      const consumer = `differential-${way}`;
      const retry = { maxAttempts: 1, maxOutageMs: 0 };
      const { pool, schema, inboxWith } = await testInbox(t, {
        consumer,
        retry,
        order: "skip",
        transactions: "auto",
        ...(way === "HTTP" && { format: "cloudevents", webhook: { verify: () => true } }),
      });
      const outside = await testPool(t, { schema });
      await pool.query(tables);
      const commits = listen(t, "committed", consumer);
      const outcomes = listen(t, "outcome", consumer);
      const { pick, whole } = testRandom();
      const rowsOf = async (view: string): Promise<unknown[]> =>
        (await pool.query<object>(`select r::text from (${view}) as r order by 1`)).rows;
      const look = () => Promise.all(views.map(rowsOf));
      const cases = Number(process.env["DIFFERENTIAL_CASES"] ?? 2 * shapes.length);
      let shared = 0;

      for (let round = 0; round < cases; round++) {
        // Each step comes once alone. Then it is mixed with others, and may begin when messages already share transactions.
        const alone = round < shapes.length;
        const main = shapes[round % shapes.length]!;
        const beside = alone
          ? []
          : [pick(Object.keys(plain)), pick(Object.keys(pick([plain, plain, unordered, byKey])))];
        const from = alone ? 0 : pick([0, 55]);
        const style = alone ? "returned" : pick(styles);
        const keyed = pick([true, true, false]);
        const keys = pick([3, 20, 1_000]);
        const steps = [...beside, main];
        // Without keys, only one lane keeps the order that a step needs.
        const oneLane =
          main in ordered || pick([true, false]) || (!keyed && steps.some((name) => !(name in plain)));
        const bodies = Array.from({ length: count }, (_, n): Body => ({
          key: `k${whole(1, keys)}`,
          // All handlers lock rows in the same order.
          steps: shapes.filter((name) => beside.includes(name) || (name === main && n >= from)),
        }));

        await pool.query(reset);
        const committed = await byHand(pool, bodies, outside);
        const expected = await look();

        await pool.query(reset);
        const messageOf = (n: number): MessageInput =>
          message(String(n), { producer: `round-${round}`, key: keyed ? bodies[n]!.key : undefined });
        const messages = bodies.flatMap((_, n) => (n % 5 === 4 ? [n, n - 2] : [n])).map(messageOf);
        const anyOrder = steps.every((name) => name in unordered);
        const shareOf = ({ id, key }: MessageInput): number =>
          oneLane ? 0 : Number(anyOrder ? id : key!.slice(1)) % callers;
        await send(t, {
          inbox: inboxWith({ lanes: oneLane ? 1 : undefined }),
          handler: handlerFor(bodies, style, outside),
          messages,
          shares: [...Map.groupBy(messages, shareOf).values()],
        });

        const told = JSON.stringify({ round, main, beside, from, style, oneLane, keyed, keys });
        assert.deepEqual({ told, tables: await look() }, { told, tables: expected });
        const applied = outcomes.splice(0).filter(({ outcome }) => outcome === "applied");
        assert.deepEqual(
          applied.map((one) => Number(one.message!.id)).sort((a, b) => a - b),
          committed,
          told,
        );
        if (commits.splice(0).some(({ size }) => size > 1)) shared++;
      }
      t.diagnostic(`${shared} of ${cases} handlers shared transactions`);
      assert.ok(shared > 0 && shared < cases);
    },
  );
}
