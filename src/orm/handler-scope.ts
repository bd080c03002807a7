import { AsyncLocalStorage } from "node:async_hooks";

/** Takes the answer to a statement: no argument, or its error. */
export type Answered = (error?: unknown) => void;

/** A handler's `tx`, which is told what the handler does through its ORM. */
export interface HandlerWatch {
  /** Whether the handler has ended. */
  readonly ended: boolean;
  /** The transaction, if the ORM opened it. */
  readonly db?: object | undefined;
  /** Called when the handler uses its `db`. */
  touches(): void;
  /** Called before the ORM sends a statement in the handler's transaction. Throws if it must not. May ask for the answer. */
  sends(text: string): Answered | void;
  /** Called before the ORM takes a connection outside the handler's transaction. Throws if it must not. */
  leaves(): void;
  /** Called before a statement is sent outside the handler's transaction. Throws if it must not be. */
  strays(text: string): void;
}

interface Scope {
  readonly orm: object;
  readonly tx: HandlerWatch;
}

const scope = new AsyncLocalStorage<Scope | undefined>();

/** Runs a handler. Whatever it calls or awaits belongs to it. */
export const inHandler = <T>(orm: object, tx: HandlerWatch, handler: () => T): T =>
  scope.run({ orm, tx }, handler);

/** Runs work of the inbox, which may have been called by a handler. */
export const outsideHandlers = <T>(work: () => T): T => scope.run(undefined, work);

/** The handler that the current call belongs to, if it has this ORM. */
export const callingHandler = (orm: object): HandlerWatch | undefined => {
  const caller = scope.getStore();
  return caller?.orm === orm ? caller.tx : undefined;
};
