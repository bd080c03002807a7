import { InboxError } from "../../errors.ts";
import type { Message } from "../../message/message.ts";
import { waitsOf } from "../../store/queue/waits.ts";
import type { Store } from "../../store/store.ts";
import type { RouteEngine } from "../engine.ts";
import type { Processed } from "../../message/outcome.ts";
import { detourName } from "../../store/many-schemas/detour-name.ts";
import { soon } from "./hand-over.ts";
import type { SchemasRun } from "./schemas-run.ts";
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
  /** Most schemas never need it. */
  #storing: RouteEngine | undefined;

  constructor(shared: SchemasRun, schema: string) {
    this.#shared = shared;
    this.#name = detourName(shared.run.context.name.consumer, schema);
  }

  /** Whether messages of this route wait here, stored by any process. */
  waits(home: Store): Promise<boolean> {
    return waitsOf(home, this.#name, { sources: this.#shared.run.router.names, attended: "all" });
  }

  /** Stores messages behind those that are here. Never rejects. */
  async keep(items: readonly Item[]): Promise<readonly Processed[]> {
    const engine = (this.#storing ??= this.#shared.detourOf(this.#name));
    return (await Promise.all(items.map(({ message, source }) => engine.accept([message], source)))).flat();
  }

  /**
   * Gives what is stored here by now to `take`, in order by key, until all of it is taken or the signal is aborted. If `take` resolves with
   * false, it gets the same messages again: ids tell which of them were applied.
   */
  async empty(take: (messages: readonly Message[]) => Promise<boolean>, signal: AbortSignal): Promise<void> {
    const { workerLeaseMs } = this.#shared.run.options;
    const handleBatch = async (messages: readonly Message[]): Promise<unknown> => {
      // With this code, the batch stays in its place as a whole, and no attempt is counted.
      if (!(await soon(take(messages))))
        throw new InboxError("lease-lost", "The schema did not take the messages.");
      return [];
    };
    await this.#shared.returns.with(async () => {
      if (signal.aborted) return;
      const engine = this.#shared.detourOf(this.#name, { handler: { handleBatch } });
      const work = engine.work({ untilDrained: true, listen: false, workerLeaseMs });
      signal.addEventListener("abort", () => void work.stop(), { once: true });
      await work.finished;
    });
  }
}
