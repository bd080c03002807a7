// What the drivers tell a handler about the statements that it sends outside its transaction.
import { replacing } from "../../util/unwatched.ts";
import { tasks } from "../handler-scope.ts";
import { currentTask, type OutsideWatch } from "../handler-task.ts";

export type Method = (this: never, ...args: unknown[]) => unknown;

/** Returns the watch of the handler that the current call belongs to, unless that handler has committed. */
export const outsideWatch = (): OutsideWatch | undefined => currentTask()?.run.outside;

/** Runs a call of a driver so that neither it nor its callbacks belong to a handler. */
export function unseen<T>(call: () => T): T {
  if (currentTask() === undefined) return call();
  const { unfollowed } = tasks;
  tasks.unfollowed = undefined;
  try {
    return tasks.storage.run(undefined, call);
  } finally {
    tasks.unfollowed = unfollowed;
  }
}

/** Calls `send` unless the calling handler must not send this statement. For methods of the consumer's ORM that return a promise. */
export function sendIfAllowed(text: string, send: () => unknown): unknown {
  const watch = outsideWatch();
  return watch?.suspects(text, undefined) ? watch.judge({ text, answer: "promise" }).then(send) : send();
}

/**
 * Replaces a method once, in the class that first defines it. So the replacement also reaches subclasses and objects that exist already.
 * A tracer may wrap the method before or after.
 */
export function replaceInClass(instance: object, name: string, make: (method: Method) => Method): void {
  let owner: object | undefined;
  for (let at: object | null = instance; at !== null; at = Reflect.getPrototypeOf(at))
    if (at !== Promise.prototype && Object.hasOwn(at, name)) owner = at;
  const mark = Symbol.for(`transactional-inbox.watches.${name}`);
  const method: unknown = owner && Reflect.get(owner, name);
  if (owner === undefined || typeof method !== "function" || Object.hasOwn(owner, mark)) return;
  const value = replacing(method as Method, make(method as Method));
  Reflect.defineProperty(owner, name, { value, configurable: true, writable: true });
  Reflect.defineProperty(owner, mark, { value: true });
}
