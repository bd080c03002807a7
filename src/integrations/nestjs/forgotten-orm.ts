import type { DiscoveryService } from "@nestjs/core";
import { InboxError } from "../../errors.ts";
import { SealedTx } from "../../inbox/handlers/sealed-tx.ts";
import { isRetryIn, statementsOf, type MessageHandler } from "../../inbox/handler.ts";
import { errorToLog } from "../../message/error-text.ts";
import type { Log } from "../../observe/log.ts";
import { inHandler, type HandlerWatch } from "../../orm/handler-scope.ts";
import { kindOf } from "../../orm/orm.ts";
import { changesData } from "../../util/sql-text/statement-kind.ts";
import { watchOrm } from "../../orm/watch-orm.ts";

/** The first provider that is an ORM. */
export const findOrm = (discovery: DiscoveryService): object | undefined =>
  discovery
    .getProviders()
    .map(({ instance }) => instance as object)
    .find(isOrm);

function isOrm(instance: object): boolean {
  try {
    return kindOf(instance)?.isOrm(instance) === true;
  } catch {
    // Some providers are proxies that work only during a request.
    return false;
  }
}

const advice =
  "Set the option orm, as docs/advanced/nestjs.md shows, or orm: false if handlers need no ORM in their transaction.";

/**
 * For an application that has an ORM and has not given it to the inbox. That can be right, so the handler runs, with warnings. But if
 * it makes its changes only through the ORM and then fails, a retry would make them again. Then the message goes to quarantine.
 */
export function watchForgottenOrm(
  handler: MessageHandler,
  { orm, name, log }: { readonly orm: object; readonly name: string; readonly log: Log },
): MessageHandler {
  const kind = kindOf(orm)!;
  log.warnOnce(
    `What ${name} changes through ${kind.name} does not commit with its message, and can be applied twice. ${advice}`,
  );
  try {
    watchOrm(orm, kind);
  } catch {
    // A mock, or an ORM for another kind of database. The warning is all that can be done.
    return handler;
  }
  const changed = `${name} changed data through ${kind.name}, outside its transaction.`;
  let usesTx = false;
  return async (message, context) => {
    const watch = new OutsideChanges();
    const wouldRepeat = (): boolean => watch.seen && !usesTx && !hasUsedTx();
    const hasUsedTx = (): boolean => context.tx instanceof SealedTx && context.tx.used;
    const notAgain = (reason: string): InboxError =>
      new InboxError("invalid-handler", `${changed} A retry would repeat that change. ${advice} ${reason}`);
    let value: unknown;
    try {
      value = await inHandler(orm, watch, async () => await handler(message, context));
    } catch (error) {
      throw wouldRepeat() ? notAgain(`The handler failed with: ${errorToLog(error)}`) : error;
    } finally {
      watch.ended = true;
      usesTx ||= hasUsedTx();
      if (watch.seen) log.repeated("warn", "forgotten orm", `${changed} ${advice}`);
    }
    if (isRetryIn(value) && wouldRepeat()) throw notAgain("The handler returned retryIn.");
    usesTx ||= (statementsOf(value)?.length ?? 0) > 0;
    return value;
  };
}

/** Notes whether a handler changes data through the ORM. Refuses nothing. */
class OutsideChanges implements HandlerWatch {
  ended = false;
  seen = false;
  touches(): void {}
  leaves(): void {}
  sends(text: string): void {
    this.strays(text);
  }
  strays(text: string): void {
    this.seen ||= changesData(text);
  }
}
