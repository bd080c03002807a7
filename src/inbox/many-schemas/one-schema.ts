import { setTimeout as sleep } from "node:timers/promises";
import { delayAfter, type Delays } from "../../util/back-off.ts";
import { hasCode, ignore, type InboxError } from "../../errors.ts";
import { errorToLog } from "../../message/error-text.ts";
import { Wake } from "../../util/wake.ts";
import { within } from "../../util/within.ts";
import { notBegun } from "../run/acknowledgements.ts";
import type { Trouble } from "../report/health.ts";
import type { Item } from "../item.ts";
import { answer } from "../settle.ts";
import { Detour } from "./detour.ts";
import { answers, isAway, isPausedAlone, type SchemasRun } from "./schemas-run.ts";
import { SchemaWorker } from "./schema-worker.ts";
import { missingSchema } from "./stray.ts";

const lookMs = 2_000;
const firstPauseMs = 500;
const pauses: Delays = { delayMs: firstPauseMs, factor: 2, maxDelayMs: 10_000, jitter: 0 };
const holds: Delays = { delayMs: 100, factor: 4, maxDelayMs: 2_000, jitter: 0 };

/** `direct`: the worker gets new messages at once. `behind`: older ones come first. */
type SchemaState = "idle" | "direct" | "behind" | "away";

/**
 * The messages of one schema, in order. While there are some, the schema has a worker, which gets them at once. While the schema is away,
 * they are kept in `home` and acknowledged. What was kept is handled before anything newer.
 */
export class OneSchema {
  readonly #shared: SchemasRun;
  readonly #schema: string;
  readonly #detour: Detour;
  readonly #moved = new Wake();
  /** Messages that no worker has yet. */
  #next: Item[] = [];
  #state: SchemaState = "idle";
  /** The last one. */
  #worker: SchemaWorker | undefined;
  #serving: Promise<void> | undefined;

  constructor(shared: SchemasRun, schema: string) {
    this.#shared = shared;
    this.#schema = schema;
    this.#detour = new Detour(shared, schema);
  }

  get state(): SchemaState {
    return this.#state;
  }

  /** Messages from the waiting queue of the schema that are in hand. */
  get pendingInHand(): number {
    return this.#worker?.pendingInHand ?? 0;
  }

  trouble(): Trouble {
    if (this.#state !== "away") return this.#worker?.trouble() ?? { status: "ok" };
    return { status: isPausedAlone(this.#shared, this.#schema) ? "ok" : "store-away" };
  }

  submit(item: Item): void {
    if (this.#state === "direct" && this.#next.length === 0 && this.#worker!.room > 0)
      return this.#worker!.submit(item);
    this.#next.push(item);
    this.look();
  }

  /** Works on whatever waits. `isKept`: another process may have kept messages in `home`. */
  look(isKept = false): void {
    if (isKept && this.#state === "direct") this.#state = "behind";
    this.#serving ??= this.#serve().finally(() => {
      this.#serving = undefined;
      if (this.#next.length > 0) this.look();
    });
    this.#moved.wake();
  }

  /** Resolves when its worker has finished what it had begun. Call it when `stopping` is aborted. */
  async finish(): Promise<void> {
    this.#moved.wake();
    while (this.#serving !== undefined) await this.#serving;
  }

  async #serve(): Promise<void> {
    const { stores, run, stopping, onMissing } = this.#shared;
    while (!stopping.aborted) {
      this.#state = "behind";
      const exists = await stores.has(this.#schema).catch(ignore);
      if (exists === false) {
        const text = `Messages are kept in "inbox" until their schema exists. ${missingSchema(this.#schema)}`;
        run.context.settings.log.repeated("warn", "missing schema", text);
        await this.#keep();
        // Messages can name any schema, so nothing stays to wait for it. The visits find it once it exists.
        if (this.#next.length === 0) return onMissing(this.#schema);
        continue;
      }
      if (exists === undefined) {
        await this.#pause(firstPauseMs);
        continue;
      }
      const worker = (this.#worker = new SchemaWorker(this.#shared, this.#schema, () => this.#moved.wake()));
      const error = await this.#use(worker).then(ignore, (thrown: unknown) => thrown ?? true);
      this.#state = "behind";
      this.#next.unshift(...(await worker.close()));
      if (error !== undefined) await this.#recover(error);
      else if (!stopping.aborted) {
        this.#state = "idle";
        return;
      }
    }
    for (const item of this.#next.splice(0)) answer(run.context, item, notBegun);
    if (this.#state === "behind") this.#state = "idle";
  }

  /** Lets a worker work until it has had nothing to do for a while. Rejects if the schema goes away. */
  async #use(worker: SchemaWorker): Promise<void> {
    const { stopping } = this.#shared;
    await worker.start();
    while (!stopping.aborted) {
      await this.#bringBack(worker);
      if ((await this.#passOn(worker)) === "idle") return;
      // If there is no room, new messages wait in `home`, too.
      await this.#keep();
    }
  }

  /** Hands over what was kept in `home`, because it is older. New messages wait behind it: there, and towards the end here. */
  async #bringBack(worker: SchemaWorker): Promise<void> {
    const { stopping } = this.#shared;
    for (let round = 1; await this.#detour.waits(); round++) {
      const emptied = worker.empty(this.#detour);
      while (!(await within(emptied, delayAfter(holds, round, Math.random)))) {
        worker.check();
        if (stopping.aborted) return;
        await this.#keep();
      }
    }
  }

  /** Gives messages straight to the worker, until it is idle, has had no room for a while, or has older ones in `home`. */
  async #passOn(worker: SchemaWorker): Promise<"idle" | "behind"> {
    this.#state = "direct";
    while (!this.#shared.stopping.aborted && this.state === "direct") {
      for (const item of this.#next.splice(0, worker.room)) worker.submit(item);
      if (this.#next.length > 0 && worker.isStuck) break;
      await this.#moved.wait(lookMs);
      worker.check();
      if (await worker.isIdle()) return "idle";
    }
    return (this.#state = "behind");
  }

  /** Resolves when the schema can be tried again. Meanwhile, its messages are kept in `home`. */
  async #recover(error: unknown): Promise<void> {
    const { stores, run, stopping, onRetired } = this.#shared;
    const { log } = run.context.settings;
    if (hasCode(error, "consumer-retired")) return onRetired(error as InboxError);
    // If the whole database is away, they wait in hand, as with one schema.
    if (!(await answers(stores.home))) return this.#pause(firstPauseMs);
    const why = errorToLog(error);
    log.repeated(
      "warn",
      `${this.#schema} away`,
      `Messages of schema "${this.#schema}" are kept in "inbox" until it is back: ${why}`,
    );
    this.#state = "away";
    for (let failures = 1; !stopping.aborted; failures++) {
      const askAt = performance.now() + delayAfter(pauses, failures, Math.random);
      while (!stopping.aborted && performance.now() < askAt) {
        await this.#keep();
        await this.#moved.wait(askAt - performance.now());
      }
      if (stopping.aborted || (await isAway(this.#shared, this.#schema))) continue;
      await this.#shared.inboxOf(this.#schema).context.pause.refresh();
      if (!isPausedAlone(this.#shared, this.#schema))
        return log.repeated("warn", `${this.#schema} back`, `Schema "${this.#schema}" is back.`);
    }
  }

  /** Stores new messages in `home`, behind those that are there, and acknowledges them. */
  async #keep(): Promise<void> {
    const items = this.#next.splice(0);
    if (items.length === 0) return;
    const kept = await this.#detour.keep(items);
    for (const [i, item] of items.entries()) answer(this.#shared.run.context, item, kept[i]!);
  }

  async #pause(ms: number): Promise<void> {
    await sleep(ms, undefined, { signal: this.#shared.stopping }).catch(ignore);
  }
}
