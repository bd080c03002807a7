import { defineConsumer } from "../../src/index.ts";
import type { MessageHandler, MessageInput, Source } from "../../src/index.ts";
import type { AnyPool } from "../../src/consumer/definition.ts";
import type { Route } from "../../src/consumer/route.ts";
import type { Processed } from "../../src/message/outcome.ts";
import type { Run } from "../../src/inbox/run/run.ts";
import { tuning } from "../../src/util/tuning.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { testInbox, usualOptions, type TestInbox, type TestInboxOptions } from "./support.ts";
import { resultOf, resultsOf } from "../support/failed-call.ts";

/** The calls of a consumer's only route. Each takes the handler that the route has from then on. */
export interface DeclaredCalls {
  process(message: MessageInput, handler: MessageHandler): Promise<Processed<unknown>>;
  processBatch(messages: readonly MessageInput[], handler: MessageHandler): Promise<readonly Processed[]>;
  run(source: Source, handler: MessageHandler): Promise<Run>;
}

type Options = Pick<
  TestInboxOptions,
  "consumer" | "retry" | "lanes" | "maxBatch" | "isolation" | "fingerprint" | "protect"
>;

export interface DeclaredInbox extends Omit<TestInbox, "inbox" | "inboxWith"> {
  readonly inbox: DeclaredCalls;
  readonly inboxWith: (options: Options, pool?: AnyPool) => DeclaredCalls;
}

/** Like `testInbox`, but its messages go through `defineConsumer`. */
export async function declaredInbox(t: Scope, options: Options = {}): Promise<DeclaredInbox> {
  const opened = await testInbox(t);
  const { logger, logged } = keepLog();

  function inboxWith(more: Options, pool: AnyPool = opened.pool): DeclaredCalls {
    const { consumer: name, ...rest } = { ...usualOptions, ...options, ...more };
    // A route has one handler, so a call with the next handler must wait until the earlier calls have ended.
    let current: MessageHandler = () => undefined;
    const handler: MessageHandler = (message, context) => current(message, context);
    const consumer = defineConsumer({
      ...rest,
      ...({ [tuning]: { jitter: 0 } } as object),
      name,
      pool,
      schema: opened.schema,
      logger,
      routes: { main: { handler } },
    });
    onTestEnd(t, () => consumer.close());
    const routeWith = (next: MessageHandler): Route => {
      current = next;
      return consumer.route("main");
    };
    return {
      process: (message, next) => routeWith(next).process(message).catch(resultOf),
      processBatch: (messages, next) => routeWith(next).processBatch(messages).catch(resultsOf),
      run: (source, next) => routeWith(next).run(() => source),
    };
  }

  return { ...opened, logged, inbox: inboxWith({}), inboxWith };
}
