import { setTimeout as sleep } from "node:timers/promises";
import { ignore } from "../errors.ts";
import { inTime, longestAnswerMs } from "../store/many-schemas/in-time.ts";
import type { SchemaStores } from "../store/many-schemas/schema-stores.ts";
import { doesNotAnswer } from "../store/many-schemas/silent-schemas.ts";
import { readBacklogs, type Backlog } from "../store/queue/backlog.ts";
import { Wake } from "../util/wake.ts";
import { within } from "../util/within.ts";

export interface PollerParts {
  readonly stores: SchemaStores;
  readonly queues: readonly string[];
  /** How long a scan of all schemas takes at least, in milliseconds. */
  readonly scanMs: number;
  /** Called before each scan with the schemas there are now. */
  readonly begin: (schemas: readonly string[]) => Promise<void> | void;
  /** Called with what the queues of a schema hold. Calls for one schema do not overlap. */
  readonly visit: (schema: string, backlogs: readonly Backlog[]) => Promise<void>;
  /** Called if a schema failed twice in a row. It is tried again. */
  readonly failed: (schema: string, error: unknown) => void;
}

const scanPauseMs = 20;
const askedPauseMs = 10;
const failedPauseMs = 200;
const quickAnswerMs = 250;
const longVisitMs = 1_000;
const endlessVisitMs = 30_000;

/**
 * Finds the schemas that have work, with one query for each look. It scans all schemas slowly, and looks sooner where it is asked to.
 * Schemas that fail or answer slowly get a line of their own, so that they do not hold up the others.
 */
export class Poller {
  readonly #parts: PollerParts;
  readonly #stopping: AbortSignal;
  readonly #timers = new Map<string, { readonly at: number; readonly timer: NodeJS.Timeout }>();
  readonly #asked = new Line();
  readonly #slow = new Line();
  /** When the looks began that have not ended. */
  readonly #visiting = new Map<string, number>();
  #schemas: ReadonlySet<string> = new Set();

  constructor(parts: PollerParts, stopping: AbortSignal) {
    this.#parts = parts;
    this.#stopping = stopping;
  }

  /** How long a scan takes without the time for its looks, in milliseconds. */
  get scanMs(): number {
    return Math.max(this.#parts.scanMs, this.#schemas.size * scanPauseMs);
  }

  /** Polls until `stopping` is aborted. Then it ends within a second, even if a schema does not answer. Never rejects. */
  async run(): Promise<void> {
    const asked = this.#serve(this.#asked, (schema) => this.#lookQuickly(schema));
    const slow = this.#serve(this.#slow, (schema) => this.#lookPatiently(schema));
    await this.#scan();
    for (const { timer } of this.#timers.values()) clearTimeout(timer);
    for (const line of [this.#asked, this.#slow]) line.added.wake();
    await Promise.all([asked, slow]);
  }

  /** Looks at a schema in so many milliseconds at the latest, unless many others have asked before. */
  lookIn(schema: string, ms: number): void {
    const at = performance.now() + ms;
    const planned = this.#timers.get(schema);
    // A scan comes by before then, and asks again.
    if (ms > 4 * this.scanMs || at >= (planned?.at ?? Infinity) || this.#stopping.aborted) return;
    clearTimeout(planned?.timer);
    const ask = (): void => {
      this.#timers.delete(schema);
      this.#asked.add(schema);
    };
    this.#timers.set(schema, { at, timer: setTimeout(ask, Math.ceil(ms)).unref() });
  }

  async #scan(): Promise<void> {
    const { stores, begin, scanMs } = this.#parts;
    const list = async (): Promise<void> => {
      this.#schemas = new Set(await stores.list());
      await begin([...this.#schemas]);
    };
    while (!this.#stopping.aborted) {
      await within(list().catch(ignore), longVisitMs);
      const schemas = this.#schemas;
      for (const schema of schemas) {
        if (this.#stopping.aborted) return;
        await within(this.#lookQuickly(schema), longVisitMs);
        await this.#pause(this.scanMs / schemas.size);
      }
      if (schemas.size === 0) await this.#pause(scanMs);
    }
  }

  async #serve({ schemas, added }: Line, look: (schema: string) => Promise<void>): Promise<void> {
    while (!this.#stopping.aborted) {
      const [schema] = schemas;
      if (schema === undefined) await added.wait();
      else await Promise.all([within(look(schema), longVisitMs), this.#pause(askedPauseMs)]);
    }
  }

  async #lookQuickly(schema: string): Promise<void> {
    this.#asked.schemas.delete(schema);
    if (!this.#skipsSilent(schema) && !this.#slow.schemas.has(schema))
      await this.#look(schema, quickAnswerMs).catch(() => this.#slow.add(schema));
  }

  async #lookPatiently(schema: string): Promise<void> {
    if (this.#skipsSilent(schema)) return;
    try {
      if (await this.#parts.stores.has(schema)) await this.#look(schema, longestAnswerMs);
      this.#slow.schemas.delete(schema);
    } catch (error) {
      this.#slow.schemas.delete(schema);
      this.#slow.add(schema);
      if (!this.#stopping.aborted) this.#parts.failed(schema, error);
      await this.#pause(failedPauseMs);
    }
  }

  /** A worker that hangs may have hundreds of schemas, which would fill the line of the slow ones. */
  #skipsSilent(schema: string): boolean {
    if (!this.#parts.stores.isSilent(schema)) return false;
    this.#slow.schemas.delete(schema);
    this.#parts.failed(schema, doesNotAnswer(schema));
    return true;
  }

  async #look(schema: string, answerMs: number): Promise<void> {
    const { stores, queues, visit } = this.#parts;
    const since = this.#visiting.get(schema);
    if (since !== undefined && performance.now() - since > endlessVisitMs)
      throw new Error("it does not answer");
    if (since !== undefined) return this.lookIn(schema, quickAnswerMs);
    this.#visiting.set(schema, performance.now());
    try {
      const backlogs = await readBacklogs(inTime(stores.storeOf(schema), answerMs), queues);
      for (const { dueInMs = 0 } of backlogs) if (dueInMs > 0) this.lookIn(schema, dueInMs);
      if (!this.#stopping.aborted) await visit(schema, backlogs);
    } finally {
      this.#visiting.delete(schema);
    }
  }

  async #pause(ms: number): Promise<void> {
    await sleep(ms, undefined, { signal: this.#stopping }).catch(ignore);
  }
}

/** Schemas that wait for a look, in order. */
class Line {
  readonly schemas = new Set<string>();
  readonly added = new Wake();

  add(schema: string): void {
    this.schemas.add(schema);
    this.added.wake();
  }
}
