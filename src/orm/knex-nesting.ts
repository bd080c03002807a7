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
  return trx;
}
