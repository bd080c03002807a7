import { mostPaths } from "../../inbox/calls/answers.ts";
import { showValue } from "../../message/show-value.ts";
import { within } from "../../util/within.ts";
import type { HttpReceiverOptions, ReceiverSettings } from "../../webhooks/http-options.ts";

/**
 * Finds out whether another receiver, in any process, may have the same default source. Its worker would take the webhooks that this one
 * stores. The handlers of two processes cannot be compared, but the paths of their requests can.
 */
export class OtherRoutes<Data> {
  readonly #inbox: HttpReceiverOptions<Data>["inbox"];
  readonly #source: string;
  /** Unset if the program has named its source or asked for storing, and if nothing is stored. */
  readonly #patienceMs: number | undefined;
  readonly #paths = new Set<string>();
  /** Unset while it is not known. */
  #areNone: boolean | undefined;
  #looking: Promise<void> | undefined;

  constructor(options: HttpReceiverOptions<Data>, { source, storeAfterMs }: ReceiverSettings) {
    this.#inbox = options.inbox;
    this.#source = source;
    const isStated = (options.source ?? options.storeAfterMs) !== undefined;
    this.#patienceMs = isStated ? undefined : storeAfterMs;
  }

  get mayExist(): boolean {
    return this.#patienceMs !== undefined && this.#areNone !== true;
  }

  /** Makes the path of a request known to the other receivers. Never rejects. */
  async note({ url }: Pick<Request, "url">): Promise<void> {
    if (this.#patienceMs === undefined) return;
    const { size } = this.#paths;
    if (size < mostPaths) this.#paths.add(new URL(url).pathname);
    if (this.#paths.size === size && this.#areNone !== undefined) return;
    const looking = this.look();
    if (this.#areNone === undefined) await within(looking, this.#patienceMs);
  }

  /** Asks the database again. Never rejects. */
  async look(): Promise<void> {
    if (this.#patienceMs === undefined) return;
    // If the database is away, the message finds that out itself.
    await (this.#looking ??= this.#ask()
      .catch(() => void (this.#areNone = undefined))
      .finally(() => (this.#looking = undefined)));
  }

  async #ask(): Promise<void> {
    for (let asked = 0; asked < this.#paths.size;) {
      asked = this.#paths.size;
      this.#areNone = await this.#inbox.answers.areOnlyPaths(this.#source, [...this.#paths]);
    }
    if (this.#areNone === true) return;
    const advice = `The source ${showValue(this.#source)} gets requests at several paths, which may have different handlers. So a webhook that has to wait is not stored. Set the option source, with its own name for each handler.`;
    this.#inbox.log.repeated("warn", advice, advice);
  }
}
