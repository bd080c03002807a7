import { subscribe, type Events } from "../../src/observe/events.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { pendingView } from "../support/pending-view.ts";
import { inboxDatabase, type TestDatabase, type TestPoolOptions } from "../support/postgres.ts";
import { postgres } from "../../src/store/postgres.ts";
import { TestRoute, type TestRouteOptions } from "../support/route.ts";
import type { MessageInput } from "../../src/message/message.ts";
import type { MessageHandler } from "../../src/inbox/handler.ts";
import type { Store } from "../../src/store/store.ts";

export { gate } from "../support/wait.ts";

export type TestInboxOptions = Partial<TestRouteOptions>;

export interface TestInbox extends TestDatabase {
  readonly store: Store;
  readonly inbox: TestRoute;
  /** The route as another process has it, over the same tables. */
  readonly inboxWith: (options: TestInboxOptions) => TestRoute;
  /** How often each message took effect, by id. */
  readonly effects: () => Promise<Record<string, number>>;
  /** What these routes have logged. */
  readonly logged: readonly string[];
  readonly quarantined: () => Promise<
    { code: string; message_id: string | null; attempts: number; payload: Buffer | null }[]
  >;
}

/** A busy machine must not change how many messages share a transaction. */
export const usualOptions = { consumer: "accounting", retry: { delayMs: 10 }, maxTransactionMs: 60_000 };

/** A route over tables of the test's own, and a table `effect` for handlers to write into. */
export async function testInbox(
  t: Scope,
  { limits, ...options }: TestInboxOptions = {},
  poolOptions: TestPoolOptions = {},
): Promise<TestInbox> {
  const database = await inboxDatabase(t, poolOptions);
  const { pool, schema } = database;
  await pool.query(pendingView);
  await pool.query(
    "create table applied (message_id text not null, at timestamptz default clock_timestamp())",
  );
  await pool.query("create table account (id int primary key, balance bigint not null default 0)");
  const store = postgres(pool, { schema });
  const { logger, logged } = keepLog();
  const inboxWith = ({ limits: own, ...more }: TestInboxOptions): TestRoute =>
    new TestRoute({
      ...usualOptions,
      store,
      logger,
      ...options,
      ...more,
      limits: { jitter: 0, ...limits, ...own },
    });
  return {
    ...database,
    logged,
    store,
    inbox: inboxWith({}),
    inboxWith,
    async effects() {
      const { rows } = await pool.query<{ message_id: string; n: number }>(
        "select message_id, count(*)::int as n from applied group by message_id",
      );
      return Object.fromEntries(rows.map((row) => [row.message_id, row.n]));
    },
    async quarantined() {
      const { rows } = await pool.query<{
        code: string;
        message_id: string | null;
        attempts: number;
        payload: Buffer | null;
      }>(
        "select q.code, q.message_id, q.attempts, w.payload from quarantine q left join waiting w using (position) order by id",
      );
      return rows;
    },
  };
}

/** Collects what happens to one consumer while the test runs. */
export function listen<Name extends keyof Events>(t: Scope, event: Name, consumer: string): Events[Name][] {
  const events: Events[Name][] = [];
  const stop = subscribe(event, (facts) => {
    if ("consumer" in facts && facts.consumer === consumer) events.push(facts);
  });
  onTestEnd(t, stop);
  return events;
}

export const message = (id: string, more: Partial<MessageInput> = {}): MessageInput => ({
  producer: "payments",
  id,
  payload: `{"id":"${id}"}`,
  ...more,
});

/** Writes one row a call. */
export const recordEffect: MessageHandler = async ({ id }, { tx }) => {
  await tx.query("insert into applied (message_id) values ($1)", [id]);
};
