// Prisma sends the calls of one tick in a transaction as a batch. It stops at the first call that fails, and resolves the later ones with
// null. If a handler catches that failure, its message would commit without those writes.
import { replaceMethod } from "../replace-method.ts";

/** Prisma's own description of a call. */
interface Request {
  readonly transaction?: { readonly id?: string } | undefined;
}

/** An SQL error has aborted the transaction. Later calls would only fail too, and could hide that error from the handler. */
const isSqlError = (answer: unknown): boolean =>
  answer instanceof Error &&
  (answer.name === "DriverAdapterError" ||
    (answer as { readonly meta?: { readonly driverAdapterError?: unknown } }).meta?.driverAdapterError !==
      undefined);

/** Makes the options of Prisma's loader send the rest of a batch too, in the transactions that `isOurs` accepts. */
export function finishBatches(loader: object | undefined, isOurs: (id: string | undefined) => boolean): void {
  if (loader === undefined) return;
  replaceMethod(loader, "batchLoader", (call, args) => {
    const requests = args[0] as readonly Request[];
    const send = async (batch: readonly Request[]): Promise<unknown> => await call([batch]);
    async function sendAll(): Promise<unknown> {
      const answers = await send(requests);
      if (!Array.isArray(answers)) return answers;
      for (const request of requests.slice(answers.length)) {
        if (isSqlError(answers.at(-1))) break;
        const next = await send([request]).catch((error: unknown) => error);
        answers.push(Array.isArray(next) ? next[0] : next);
      }
      return answers;
    }
    return isOurs(requests[0]?.transaction?.id) ? sendAll() : call(args);
  });
}
