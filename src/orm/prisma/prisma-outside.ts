import { isJoined } from "../joined-mark.ts";
import { sendIfAllowed, unseen } from "../outside/outside-watch.ts";
import { replaceMethod } from "../replace-method.ts";
import { statementOf, type Request } from "./prisma-request.ts";

interface Batch {
  readonly promises: readonly { readonly spec?: Request }[];
}

/**
 * Judges a handler's writes through the consumer's own client of Prisma 5 to 7. The driver cannot: Prisma's engine may not use pg, it
 * collects the calls of several callers, and it does not show which connection has the handler's transaction.
 */
export function judgeWrites(
  client: { readonly _requestHandler?: object },
  isOfInbox: (transactionId: string | undefined) => boolean,
): void {
  replaceMethod(client._requestHandler ?? {}, "request", (call, args) => unseen(() => call(args)));
  replaceMethod(client, "_request", (call, args) => {
    const { transaction } = args[0] as Request;
    // The calls of a batch wait for each other, so they are judged together.
    const isJudged = transaction
      ? transaction.kind === "itx" && !isOfInbox(transaction.id)
      : !isJoined(client);
    return isJudged ? sendIfAllowed(statementOf(args[0] as Request), () => call(args)) : call(args);
  });
  replaceMethod(client, "_transactionWithArray", (call, args) => {
    const texts = (args[0] as Batch).promises.map(({ spec }) => (spec ? statementOf(spec) : "update"));
    return sendIfAllowed(texts.join(";"), () => call(args));
  });
}
