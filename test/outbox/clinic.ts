import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import pg from "pg";
import {
  sent,
  type Consumer,
  type ConsumerDefinition,
  type HandlerContext,
  type Message,
} from "../../src/index.ts";
import { createTestKit } from "../../src/testing.ts";
import { define } from "../consumer/later.ts";
import { keepLog } from "../support/log.ts";
import { testUrl } from "../support/postgres.ts";
import { inTransaction } from "./support.ts";

export type Step = (context: HandlerContext, message: Message) => unknown;

export const target = { destination: "remind", id: "reminder/17" };

/** A consumer in a test kit. Each message of `visits` runs the step that the test has given it. */
export async function clinic(t: TestContext, more: Partial<ConsumerDefinition> = {}) {
  const kit = await createTestKit({ url: await testUrl() });
  t.after(kit.close);
  const steps = new Map<string, Step>();
  const ran: Message[] = [];
  const hooks: { onReminder?: Step } = {};
  const use = (changes: Partial<ConsumerDefinition> = {}): Promise<Consumer> =>
    kit.use(
      define({
        name: "clinic",
        pool: (url: string) => new pg.Pool({ connectionString: url }),
        logger: keepLog().logger,
        destinations: { remind: { route: "remind" }, email: () => sent() },
        ...more,
        ...changes,
        routes: {
          visits: {
            handler: (message: Message, context: HandlerContext) => steps.get(message.id)!(context, message),
          },
          remind: {
            handler: (message: Message, context: HandlerContext) => (
              ran.push(message),
              hooks.onReminder?.(context, message)
            ),
          },
          ...more.routes,
        },
      }),
    );
  const consumer = await use();
  const deliver = (to: Consumer, id: string, fields: { key?: string | undefined; tenant?: string } = {}) =>
    kit.deliver(to.route("visits"), { id, key: "visit-17", json: {}, ...fields });

  return {
    kit,
    consumer,
    use,
    deliver,
    ran,
    hooks,
    steps,
    /** The timer of the tests, due in so many hours. */
    timer: (hours: number, json: unknown = hours) => ({
      ...target,
      json,
      notBefore: new Date(kit.now().getTime() + hours * 3_600_000),
    }),
    /** Applies a new message. The first has the id "1". */
    async apply(step: Step, fields?: Parameters<typeof deliver>[2]): Promise<void> {
      const id = String(steps.size + 1);
      steps.set(id, step);
      const result = await deliver(consumer, id, fields);
      assert.equal(result.outcome, "applied", String((result as { error?: unknown }).error));
    },
    /** Lets time pass, and returns the bodies of the reminders that ran in it. */
    async pass(span: string): Promise<unknown[]> {
      const before = ran.length;
      await kit.advance(span, { relay: consumer });
      return ran.slice(before).map((message) => message.json());
    },
    commit: <T>(work: (tx: pg.PoolClient) => Promise<T>) => inTransaction(kit.pool, work),
    count: async (from: string) => (await kit.pool.query(`select from inbox.${from}`)).rowCount,
    keys: async () => (await kit.effects()).map(({ key }) => key),
  };
}
