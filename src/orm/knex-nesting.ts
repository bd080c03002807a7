import { asPartOf, type Task } from "./handler-task.ts";
import { callNesting } from "./nesting.ts";
import { replaceMethod } from "./replace-method.ts";

/** Gives each transaction of a Knex client its task. Every form passes the client's `transaction`, also the form without a callback. */
export function followKnexClient(client: object): void {
  replaceMethod(client, "transaction", (call, args) => callNesting(call, args, { inner: followTransaction }));
}

function followTransaction(trx: object, task: Task): object {
  const { client } = trx as { readonly client: object };
  followKnexClient(client);
  for (const name of ["query", "stream", "transaction"])
    replaceMethod(client, name, (call, args) => asPartOf(task, () => call(args)));
  followCommitCheck(trx, task);
  return trx;
}

/**
 * Knex's `commit()` resolves even if it fails, so careful code then awaits `executionPromise`. An earlier read of that promise proves
 * nothing: it is usually a hook that only waits for success.
 */
function followCommitCheck(trx: object, task: Task): void {
  replaceMethod(trx, "commit", (call, args) => {
    if (task.isInCallback) task.commitCall = new Error();
    let promise: unknown = Object.getOwnPropertyDescriptor(trx, "executionPromise")?.value;
    if (promise !== undefined && task.isInCallback)
      Reflect.defineProperty(trx, "executionPromise", {
        get() {
          task.hasCheckedCommit = true;
          return promise;
        },
        set: (given: unknown) => void (promise = given),
      });
    return call(args);
  });
}
