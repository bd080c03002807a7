import { ignore } from "../errors.ts";
import { asPartOf, currentTask, inTask, Task } from "./handler-task.ts";
import { callNesting } from "./nesting.ts";
import { replaceMethod } from "./replace-method.ts";

const taskOf: unique symbol = Symbol("the task of a transaction without a callback");

interface Transaction {
  [taskOf]?: Task | undefined;
  readonly parent?: Transaction | undefined;
  readonly name: string;
  savepoints: unknown[];
}

interface Options {
  readonly transaction?: Transaction | null;
  readonly where?: unknown;
}

/** Gives each nested transaction of a Sequelize its task. */
export function followSequelize(db: object): void {
  replaceMethod(db, "query", (call, args) =>
    asPartOf((args[1] as Options | undefined)?.transaction?.[taskOf], () => call(args)),
  );
  replaceMethod(db, "transaction", (call, args) => {
    const options = args[0] as Options | undefined;
    if (!options?.transaction || currentTask()?.run.state !== "running") return call(args);
    const begin = (): Promise<Transaction> => (call(args) as Promise<Transaction>).then(withOwnName);
    return asPartOf(options.transaction[taskOf], () =>
      typeof args[1] === "function"
        ? callNesting(call, args, { inner: (given, task) => closedByCommit(withOwnName(given), task) })
        : byHand(begin, options),
    );
  });
}

/** Sequelize numbers a savepoint among its siblings, and then gives its name to the parent too. The parent would roll back to it. */
function withOwnName(given: object): Transaction {
  const { parent, name } = given as Transaction;
  Object.defineProperty(given, "name", { get: () => name, set: ignore });
  return Object.assign(given as Transaction, { savepoints: parent!.savepoints });
}

async function byHand(
  begin: () => Promise<Transaction>,
  { transaction: outer, where }: Options,
): Promise<Transaction> {
  // `findOrCreate` never ends its savepoint, so its writes belong to the transaction around it.
  if (where !== undefined) return Object.assign(await begin(), { [taskOf]: outer?.[taskOf] });
  const task = new Task(currentTask()!.run, currentTask(), "in-callback");
  const transaction = Object.assign(await inTask(task, begin), { [taskOf]: task });
  replaceMethod(transaction, "rollback", (call, args) => asPartOf(task, () => call(args)));
  return closedByCommit(transaction, task);
}

/** The commit of a nested transaction sends no statement, and a hook may throw after it. */
function closedByCommit(transaction: Transaction, task: Task): Transaction {
  replaceMethod(transaction, "commit", (call, args) => (task.on("end"), call(args)));
  return transaction;
}
