import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { ignore, type InboxError } from "../../errors.ts";
import type { Message } from "../../message/message.ts";
import { Permits } from "../../util/permits.ts";
import { tour } from "../../queue/tour.ts";
import { hasSlots } from "../../store/queue/slots.ts";
import { lastPosition, waits } from "../../store/queue/waits.ts";
import { withWork } from "../../store/queue/with-work.ts";
import { inTime } from "../../store/many-schemas/in-time.ts";
import type { Store } from "../../store/store.ts";
import { within } from "../../util/within.ts";
import type { MessageHandler } from "../handler.ts";
import type { Trouble } from "../report/health.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { newItem } from "../new-item.ts";
import type { Processed } from "../outcome.ts";
import { idempotent } from "../protection.ts";
import { answer } from "../settle.ts";
import { createWorker, type Worker, type WorkerParts } from "../worker/worker.ts";
import { OneSchema } from "./one-schema.ts";
import { detourName, soon, type SchemaInboxes, type SchemasRun } from "./schemas-run.ts";
import { strayHandler } from "./stray.ts";
import { sourceOfTaken } from "../routing/source-names.ts";
import { Detour } from "./detour.ts";

const roundMs = 5_000;
const answerMs = 2_000;
/** A transaction that takes longer may wait for a lock. Then it no longer keeps its lane from other schemas. */
const longTransactionMs = 2_000;
/** Each takes connections. */
const mostReturns = 2;
const longReturnMs = 60_000;
const drainPauseMs = 100;
const tellMs = 5_000;
const mostNamed = 100;

/**
 * The worker of a run over many schemas. It gives each message to the worker of its schema. The worker of `home` gets those that name no
 * schema, and those that callers have stored before their schema existed.
 */
export class AllSchemas implements Worker {
  readonly context: LaneContext;
  readonly hasOneStore = false;
  readonly stopping: AbortSignal;
  readonly #shared: SchemasRun;
  readonly #home: Worker;
  readonly #stray: MessageHandler;
  /** Those that had something to do. */
  readonly #schemas = new Map<string, OneSchema>();
  /** Those that messages have named, and that do not exist. */
  readonly #missing = new Set<string>();
  #retired: InboxError | undefined;

  constructor(inboxes: SchemaInboxes, run: WorkerParts) {
    this.context = run.context;
    this.#stray = strayHandler(inboxes.stores, (schema, message) => soon(this.#handOver(schema, message)));
    // Everything else happens in the schema of the message.
    const settings = {
      ...run.context.settings,
      protect: idempotent(),
      keepResults: false,
      around: undefined,
      lanes: 1,
    };
    const context = { ...run.context, settings, payloadSchema: undefined };
    // Only messages without a schema come here, so their failures say nothing about the deployment, and always count.
    this.#home = createWorker({ ...run, context, handler: this.#stray, isEnding: () => true });
    this.stopping = this.#home.stopping;
    // All schemas listen, so more than ten listeners are not a leak.
    setMaxListeners(0, this.stopping);
    this.#shared = {
      ...inboxes,
      run,
      stopping: this.stopping,
      lanes: new Permits(run.context.settings.lanes, longTransactionMs),
      returns: new Permits(mostReturns, longReturnMs),
      onMissing: (schema) => {
        this.#schemas.delete(schema);
        if (this.#missing.size < mostNamed) this.#missing.add(schema);
      },
      onRetired: (error) => {
        this.#retired ??= error;
        this.stop();
        run.onRetired?.();
      },
    };
  }

  async start(): Promise<void> {
    await this.#home.start();
    const { stores } = this.#shared;
    const nameOf = (schema: string): string => detourName(this.#consumer, schema);
    let kept: ReadonlySet<string> = new Set();
    const begin = async (schemas: readonly string[]): Promise<void> => {
      for (const schema of schemas) this.#missing.delete(schema);
      if (schemas.length > 0) kept = new Set(await withWork(stores.home, schemas.map(nameOf), false));
    };
    const visit = (schema: string): Promise<void> => this.#visit(schema, kept.has(nameOf(schema)));
    void tour({ stores, roundMs, begin, visit }, this.stopping);
  }

  submit(item: Item): void {
    let schema: string;
    try {
      schema = this.#shared.stores.schemaOf(item.message);
    } catch {
      return this.#submitHome([item]);
    }
    this.#of(schema).submit(item);
  }

  wake(): void {
    this.#home.wake();
  }

  pendingInHand(): number {
    const counts = [...this.#schemas.values()].map(({ pendingInHand }) => pendingInHand);
    return counts.reduce((sum, count) => sum + count, this.#home.pendingInHand());
  }

  /** The consumer is only in trouble if most schemas are. Otherwise the whole process would be restarted for one of them. */
  trouble(): Trouble {
    const home = this.#home.trouble();
    const all = [...this.#schemas].map(([schema, one]) => ({ schema, ...one.trouble() }));
    if (home.status === "failing") all.push({ schema: this.#shared.stores.home.schema, ...home });
    const bad = all.filter(({ status }) => status !== "ok");
    const most = bad.length > all.length / 2 ? bad[0] : undefined;
    const { status, lastError } = home.status === "store-away" ? home : (most ?? { status: "ok" });
    const missing = [...this.#missing].map((schema) => ({ schema, status: "store-away" }));
    const named = [...bad, ...missing].slice(0, mostNamed).map((one) => [one.schema, one.status]);
    const transactions = all[0]?.transactions ?? home.transactions;
    const ofSchemas = [...this.#schemas].flatMap(([schema, one]) =>
      (one.trouble().stuck ?? []).map((row) => ({ ...row, schema })),
    );
    const stuck = [...(home.stuck ?? []), ...ofSchemas].slice(0, mostNamed);
    return {
      status,
      lastError,
      transactions,
      stuck,
      schemas: Object.fromEntries(named) as Trouble["schemas"],
    };
  }

  listening(): boolean {
    return this.#home.listening();
  }

  async drained(): Promise<void> {
    const { stores } = this.#shared;
    const last = new Map<string, string | undefined>();
    // What others store from now on is not waited for.
    let schemas: readonly string[] | undefined;
    while (schemas === undefined && !this.stopping.aborted)
      schemas = await stores.list().catch(() => sleep(drainPauseMs, undefined));
    for (const schema of schemas ?? []) {
      last.set(schema, await lastPosition(inTime(stores.storeOf(schema))).catch(() => undefined));
      await this.#lookIfWaiting(schema, last.get(schema));
    }
    for (const [schema, upTo] of last)
      while (!this.stopping.aborted && (await this.#lookIfWaiting(schema, upTo))) await sleep(drainPauseMs);
    await this.#home.drained();
  }

  async tellStores(tell: (store: Store) => Promise<unknown>): Promise<void> {
    const { stores } = this.#shared;
    await tell(stores.home);
    const tellAll = async (): Promise<void> => {
      for (const [schema, { state }] of this.#schemas)
        // Copies of what is kept elsewhere may still come, so the ids must not get older.
        if (state === "idle" || state === "direct")
          await within(tell(inTime(stores.storeOf(schema))).catch(ignore), answerMs);
    };
    await within(tellAll(), tellMs);
  }

  retired(): InboxError | undefined {
    return this.#retired ?? this.#home.retired();
  }

  stop(): void {
    this.#home.stop();
  }

  async finish(giveBack: (items: readonly Item[]) => void): Promise<void> {
    await Promise.all([...this.#schemas.values()].map((one) => one.finish()));
    await this.#home.finish(giveBack);
  }

  close(): Promise<void> {
    return this.#home.close();
  }

  get #consumer(): string {
    return this.context.name.consumer;
  }

  #submitHome(items: readonly Item[]): void {
    for (const item of items) {
      const onSettled = (processed: Processed): void => answer(this.context, item, processed);
      this.#home.submit({ ...item, handler: this.#stray, onSettled });
    }
  }

  /** Resolves with whether the schema took the message. */
  async #handOver(schema: string, message: Message): Promise<boolean> {
    const { handler } = this.#shared.run;
    const source = sourceOfTaken.get(message) ?? this.context.source;
    const { settle } = await new Promise<Processed>((onSettled) =>
      this.context.inFlight.enter(newItem(this.context, message, { handler, source, onSettled }), (item) =>
        this.#of(schema).submit(item),
      ),
    );
    return settle === "ack";
  }

  /** Resolves with whether messages wait for a schema. One that does not answer may have some. */
  async #lookIfWaiting(schema: string, upTo: string | undefined): Promise<boolean> {
    const { storeOf } = this.#shared.stores;
    const isKept = await new Detour(this.#shared, schema).waits().catch(() => true);
    const isWaiting =
      isKept || (await this.#shared.run.router.waits(inTime(storeOf(schema)), upTo).catch(() => true));
    if (isWaiting) this.#of(schema).look(isKept);
    return isWaiting;
  }

  /** Called for one schema after another, so that messages are found that other processes have stored. */
  async #visit(schema: string, isKept: boolean): Promise<void> {
    const { stores, inboxOf } = this.#shared;
    const store = inTime(stores.storeOf(schema));
    if (!this.#schemas.has(schema) && !isKept && !(await hasSlots(store, this.#consumer))) return;
    const one = this.#of(schema);
    if (isKept) return one.look(true);
    if (one.state !== "idle") return;
    if (this.#shared.run.mode !== "store-only" && (await waits(store, this.#consumer))) return one.look();
    const { upkeep } = inboxOf(schema).context;
    upkeep.keepLike(this.context.upkeep);
    await upkeep.used();
  }

  #of(schema: string): OneSchema {
    const one = this.#schemas.get(schema) ?? new OneSchema(this.#shared, schema);
    this.#schemas.set(schema, one);
    return one;
  }
}
