import { InboxError } from "../../errors.ts";
import type { Message } from "../../message/message.ts";
import { waits, waitsOf } from "../../store/queue/waits.ts";
import { inTime } from "../../store/many-schemas/in-time.ts";
import type { Store } from "../../store/store.ts";
import { batch } from "../handler.ts";
import type { Inbox } from "../inbox.ts";
import type { Processed } from "../outcome.ts";
import { detourName } from "../../store/many-schemas/detour-name.ts";
import { soon } from "./hand-over.ts";
import type { SchemasRun } from "./schemas-run.ts";
import type { Sources } from "../../store/queue/routes.ts";
import type { Item } from "../item.ts";

/**
 * Keeps the messages of one schema in `home` while the schema is away. So the broker may forget them, and they do not take the room of
 * others.
 *
 * When the schema responds again, one process may keep storing its messages here for a few seconds, while another process already
 * applies new ones. A newer message can then overtake a kept message. If both have one id, the newer payload is applied, and the kept
 * message goes to quarantine.
 */
export class Detour {
  readonly #shared: SchemasRun;
  readonly #name: string;
  #made: Inbox | undefined;

  constructor(shared: SchemasRun, schema: string) {
    this.#shared = shared;
    this.#name = detourName(shared.run.context.name.consumer, schema);
  }

  /** Most schemas never need it. */
  get #inbox(): Inbox {
    return (this.#made ??= this.#shared.detourOf(this.#name));
  }

  /** Whether messages for this handler wait here, stored by any process. */
  async waits(home: Store): Promise<boolean> {
    const sources = await this.#sources(home);
    return sources === "all"
      ? waits(home, this.#name)
      : waitsOf(home, this.#name, { sources, attended: "all" });
  }

  #sources(home: Store): Promise<Sources> {
    return this.#shared.run.router.sourcesIn(home, this.#name);
  }

  /** Stores messages behind those that are here. Never rejects. */
  keep(items: readonly Item[]): Promise<readonly Processed[]> {
    return Promise.all(items.map(({ message, source }) => this.#inbox.accept(message, { source })));
  }

  /**
   * Gives what is stored here by now to `take`, in order by key, until all of it is taken or the signal is aborted. If `take` resolves with
   * false, it gets the same messages again: ids tell which of them were applied.
   */
  async empty(take: (messages: readonly Message[]) => Promise<boolean>, signal: AbortSignal): Promise<void> {
    const { workerLeaseMs } = this.#shared.run.options;
    const handler = batch(async (messages) => {
      // With this code, the batch stays in its place as a whole, and no attempt is counted.
      if (!(await soon(take(messages))))
        throw new InboxError("lease-lost", "The schema did not take the messages.");
      return [];
    });
    await this.#shared.returns.with(async () => {
      const taken = await this.#sources(inTime(this.#shared.stores.home));
      if (signal.aborted || taken.length === 0) return;
      const sources = taken === "all" ? undefined : taken;
      const work = this.#inbox.work(handler, { untilDrained: true, listen: false, workerLeaseMs, sources });
      signal.addEventListener("abort", () => void work.stop(), { once: true });
      await work.finished;
    });
  }
}
