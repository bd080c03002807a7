// Prisma sends the calls of one tick in a transaction as a batch. It stops at the first call that fails, and resolves the later ones with
// null. If a handler catches that failure, its message would commit without those writes.
import { replaceMethod } from "./replace-method.ts";

/** Prisma's own description of a call. */
interface Request {
  readonly transaction?: { readonly id?: string } | undefined;
}

/** Makes the options of Prisma's loader send the rest of a batch too, in the transactions that `isOurs` accepts. */
export function finishBatches(loader: object | undefined, isOurs: (id: string | undefined) => boolean): void {
  if (loader === undefined) return;
  replaceMethod(loader, "batchLoader", (call, args) => {
    async function answersTo(requests: readonly Request[]): Promise<unknown> {
      const answers = await call([requests]);
      if (!Array.isArray(answers) || answers.length === 0 || answers.length >= requests.length)
        return answers;
      const rest = requests.slice(answers.length);
      const more = await answersTo(rest).catch((error: unknown) => error);
      return answers.concat(Array.isArray(more) ? more : rest.map(() => more)) as unknown[];
    }
    const requests = args[0] as readonly Request[];
    return isOurs(requests[0]?.transaction?.id) ? answersTo(requests) : call(args);
  });
}
