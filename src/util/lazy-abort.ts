import { setMaxListeners } from "node:events";

/** An `AbortController` that is created when its signal is first read. Most signals are never read. */
export class LazyAbort {
  #controller: AbortController | undefined;

  /** It may have any number of listeners. */
  get signal(): AbortSignal {
    return this.#create().signal;
  }

  abort(reason?: unknown): void {
    this.#create().abort(reason);
  }

  #create(): AbortController {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      setMaxListeners(0, this.#controller.signal);
    }
    return this.#controller;
  }
}
