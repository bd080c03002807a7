// Most messages only return a plain statement, and share transactions. One of them does more.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { sql, statement, type HandlerContext, type Message } from "../../../src/index.ts";
import { until } from "../../support/wait.ts";
import { listen, message, testInbox, type TestInbox } from "../support.ts";

const count = 80;
const odd = 60;
const options = {
  transactions: "auto",
  lanes: 1,
  maxTransactionMs: 60_000,
  retry: { maxAttempts: 1 },
} as const;
const messages = Array.from({ length: count }, (_, n) => message(`m${n}`, { key: "k", payload: String(n) }));

const record = ({ id }: Message) => sql`insert into applied (message_id) values (${id})`;
const committed = async ({ pool }: TestInbox): Promise<number> =>
  (await pool.query<{ n: number }>("select count(*)::int as n from applied")).rows[0]!.n;

const oddities: Record<string, (given: Message, context: HandlerContext) => unknown> = {
  "returns a promise": (given) => Promise.resolve(record(given)),
  "uses tx": (given, { tx }) => tx.query(record(given)),
  "uses afterCommit"(given, { afterCommit }) {
    afterCommit(() => undefined);
    return record(given);
  },
  "returns a statement that is not plain": (given) => [statement("select txid_current()"), record(given)],
  "names the time in a parameter": ({ id }) => sql`insert into applied values (${id}, ${"now"})`,
};

for (const [name, oddity] of Object.entries(oddities)) {
  test(`a message that ${name} runs alone, and its effects are stored once`, async (t) => {
    const one = await testInbox(t, options);
    const outcomes = await one.inbox.processBatch(messages, (given, context) => {
      context.outbox.send({ destination: "mail", json: {} });
      return given.json() === odd ? oddity(given, context) : record(given);
    });
    assert.deepEqual(new Set(outcomes.map(({ outcome }) => outcome)), new Set(["applied"]));
    const { rows } = await one.pool.query<{ size: number }>(
      "select count(*) over (partition by xmin::text)::int as size from applied order by substr(message_id, 2)::int",
    );
    assert.equal(rows.length, count);
    assert.ok(rows[odd - 1]!.size > 1, "the messages before it share a transaction");
    assert.equal(rows[odd]!.size, 1);
    await one.pool.query("select unpack('>mail', 1000)");
    const effects = await one.pool.query("select count(*)::int from waiting where queue = '>mail'");
    assert.deepEqual(effects.rows, [{ count }]);
    assert.deepEqual(one.logged, []);
  });
}

test("a message that reads on another connection sees all before it, and its two runs do not overlap", async (t) => {
  const one = await testInbox(t, options);
  const steps: string[] = [];
  async function readOutside({ tx }: HandlerContext): Promise<void> {
    steps.push("begins");
    try {
      const seen = await committed(one);
      await one.pool.query("select pg_sleep(0.1)");
      await tx.query("insert into account values ($1)", [seen]);
    } finally {
      steps.push("ends");
    }
  }
  await one.inbox.processBatch(messages, (given, context) =>
    given.json() === odd ? readOutside(context) : record(given),
  );
  assert.deepEqual((await one.pool.query("select id from account")).rows, [{ id: odd }]);
  assert.deepEqual(steps, ["begins", "ends", "begins", "ends"]);
});

test("a payload schema that reads the database sees all messages before its own", async (t) => {
  const one = await testInbox(t, options);
  const validate = (value: unknown) =>
    value === odd ? committed(one).then((n) => ({ value: n })) : { value };
  const inbox = one.inboxWith({
    validate: { "~standard": { version: 1, vendor: "test", validate } },
  });
  const seen: unknown[] = [];
  await inbox.processBatch(messages, (given) => {
    seen.push(given.data);
    return record(given);
  });
  assert.deepEqual(seen, [...messages.keys()]);
});

for (const transactions of ["auto", "own", "shared"] as const) {
  test(`with ${transactions}, the callbacks of a message run before the next handler of its key`, async (t) => {
    const { inbox } = await testInbox(t, { transactions, maxTransactionMs: 60_000 });
    const commits = listen(t, "committed", "accounting");
    const cache = new Map<string | undefined, number>();
    const seen: (number | undefined)[] = [];
    const sets = (n: number): boolean => n >= 100 && n % 50 < 5;
    const many = Array.from({ length: 200 }, (_, n) =>
      message(`m${n}`, { key: `k${n % 5}`, payload: String(n) }),
    );
    const handler = (given: Message, { afterCommit }: HandlerContext) => {
      const n = given.json() as number;
      if (n >= 0) seen[n] = cache.get(given.key);
      if (sets(n)) afterCommit(() => Promise.resolve().then(() => cache.set(given.key, n)));
      return record(given);
    };
    // Other lanes go on while the statement is reviewed, and could reach the first callback before anything is shared.
    const early = () => Array.from({ length: 10 }, () => message(randomUUID(), { payload: "-1" }));
    if (transactions === "auto")
      await until(
        () => inbox.processBatch(early(), handler),
        () => commits.splice(0).some(({ size }) => size > 1),
      );
    await inbox.processBatch(many, handler);
    const expected = many.map((_, n) => (n < 105 ? undefined : (n < 155 ? 100 : 150) + (n % 5)));
    assert.deepEqual(seen, expected);
    assert.equal(
      commits.some(({ size }) => size > 1),
      transactions !== "own",
    );
  });
}
