import { test, type TestContext } from "node:test";
import { defineConsumer, postgres } from "../../src/index.ts";
import type { InboxOptions, MessageHandler, MessageInput, Source } from "../../src/index.ts";
import type { AnyPool } from "../../src/consumer/definition.ts";
import type { Route } from "../../src/consumer/route.ts";
import type { Processed } from "../../src/inbox/outcome.ts";
import type { Run } from "../../src/inbox/run/run.ts";
import { tuning } from "../../src/util/tuning.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import type { Calls } from "../support/start-either-form.ts";
import { testInbox, usualOptions, type TestInbox } from "./support.ts";

/** The calls that both an inbox and a declared consumer's route have. */
export interface EitherForm {
  process(message: MessageInput, handler: MessageHandler): Promise<Processed<unknown>>;
  processBatch(messages: readonly MessageInput[], handler: MessageHandler): Promise<Processed<unknown>[]>;
  run(source: Source, handler: MessageHandler): Promise<Run>;
  /** Joins the caller's transaction. An inbox applies the message there, whereas a route can only store it. */
  join(tx: unknown, message: MessageInput): Promise<unknown>;
}

type Options = Partial<
  Pick<InboxOptions, "consumer" | "retry" | "lanes" | "maxBatch" | "isolation" | "fingerprint" | "protect">
>;

/** A `TestInbox` whose inboxes have the form under test. */
export interface TestForm extends Omit<TestInbox, "inbox" | "inboxWith"> {
  readonly inbox: EitherForm;
  readonly inboxWith: (options: Options, pool?: AnyPool) => EitherForm;
}

type Open = (options?: Options) => Promise<TestForm>;

/** Declares a test twice: with `defineConsumer`, and with the lower-level calls. `open` takes the place of `testInbox`. */
export function testBothForms(name: string, body: (open: Open, t: TestContext) => Promise<void>): void {
  for (const calls of ["declared", "lower-level"] as const)
    test(`${name} (${calls})`, (t) => body((options = {}) => openForm(t, calls, options), t));
}

async function openForm(t: TestContext, calls: Calls, options: Options): Promise<TestForm> {
  const opened = await testInbox(t);
  const { schema } = opened;
  const { logger, logged } = keepLog();

  function withCalls(more: Options, pool: AnyPool = opened.pool): EitherForm {
    const store = postgres(pool as TestInbox["pool"], { schema });
    const inbox = opened.inboxWith({ ...options, ...more, store, logger });
    return {
      process: (message, handler) => inbox.process(message, handler),
      processBatch: (messages, handler) => inbox.processBatch(messages, handler),
      run: async (source, handler) => inbox.run(source, handler),
      join: (tx, message) => inbox.processInTransaction(tx, message, () => undefined),
    };
  }

  function declared(more: Options, pool: AnyPool = opened.pool): EitherForm {
    const { consumer: name, ...rest } = { ...usualOptions, ...options, ...more };
    // A route has one handler, so a call with the next handler must wait until the earlier calls have ended.
    let current: MessageHandler = () => undefined;
    const handler: MessageHandler = (message, context) => current(message, context);
    const consumer = defineConsumer({
      ...rest,
      ...({ [tuning]: { jitter: 0 } } as object),
      name,
      pool,
      schema,
      logger,
      routes: { main: { handler } },
    });
    onTestEnd(t, () => consumer.close());
    const routeWith = (next: MessageHandler): Route => {
      current = next;
      return consumer.route("main");
    };
    return {
      process: (message, next) => routeWith(next).process(message),
      processBatch: (messages, next) => routeWith(next).processBatch(messages),
      run: (source, next) => routeWith(next).run(() => source),
      join: (tx, message) => consumer.route("main").acceptInTransaction(tx, message),
    };
  }

  const inboxWith = calls === "declared" ? declared : withCalls;
  return { ...opened, logged, inbox: inboxWith({}), inboxWith };
}
