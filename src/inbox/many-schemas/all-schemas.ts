import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode, ignore, type InboxError } from "../../errors.ts";
import type { Message } from "../../message/message.ts";
import { Permits } from "../../util/permits.ts";
import { notesOf } from "../../message/create-message.ts";
import { recordFormerName } from "../../store/former-names.ts";
import type { Backlog } from "../../store/queue/backlog.ts";
import { listenToAll } from "../../store/queue/hints.ts";
import { lastPosition } from "../../store/queue/waits.ts";
import { inTime } from "../../store/many-schemas/in-time.ts";
import type { Store } from "../../store/store.ts";
import { within } from "../../util/within.ts";
import type { Trouble } from "../report/health.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { itemToHandle } from "../new-item.ts";
import type { Processed } from "../../message/outcome.ts";
import { idempotent } from "../protection.ts";
import { passOutcome } from "../path/finish.ts";
import { createWorker, type Worker, type WorkerParts } from "../worker/worker.ts";
import { OneSchema } from "./one-schema.ts";
import { forHandOvers, soon } from "./hand-over.ts";
import { SchemaScan, type Scanning } from "./schema-scan.ts";
import { longTransactionMs, type SchemaEngines, type SchemasRun } from "./schemas-run.ts";
import { strayHandler } from "./stray.ts";
import { createShare } from "../share.ts";
import { Detour } from "./detour.ts";
import { visitOnce } from "./visit-once.ts";

const answerMs = 2_000;
/** Each takes connections. */
const mostReturns = 2;
const mostAsking = 3;
/** New workers beyond one for each lane, so that no lane waits for a start. */
const spareStarts = 16;
const longReturnMs = 60_000;
const drainPauseMs = 100;
/** For something that is done in each schema. */
const forAllMs = 5_000;
const mostNamed = 100;

/**
 * The worker of a run over many schemas. It gives each message to the worker of its schema. The worker of `home` gets those that name no
 * schema, and those that callers have stored before their schema existed.
 */
export class AllSchemas implements Worker {
  readonly context: LaneContext;
  readonly stopping: AbortSignal;
  readonly #shared: SchemasRun;
  readonly #home: Worker;
  /** Those that had something to do. */
  readonly #schemas = new Map<string, OneSchema>();
  /** Those that messages have named, and that do not exist. */
  readonly #missing = new Set<string>();
  /** Those in which the scan has recorded `formerConsumer`. */
  readonly #renamed = new Set<string>();
  #stopListening: (() => void) | undefined;
  #polling: Promise<void> | undefined;
  #retired: InboxError | undefined;

  constructor(engines: SchemaEngines, run: WorkerParts) {
    this.context = run.context;
    // Everything else happens in the schema of the message.
    const settings = {
      ...run.context.settings,
      handler: strayHandler(engines.stores, (schema, message) => soon(this.#handOver(schema, message))),
      storesWebhooks: false,
      protect: idempotent(),
      keepResults: false,
      around: undefined,
      lanes: 1,
    };
    const context = {
      ...run.context,
      store: forHandOvers(run.context.store),
      settings,
      payloadSchema: undefined,
    };
    const options = { ...run.options, listen: false };
    // Only messages without a schema come here, so their failures say nothing about the deployment, and always count.
    const home = createWorker({
      ...run,
      context,
      options,
      isEnding: () => true,
      passesOn: true,
    });
    this.#home = home;
    this.stopping = this.#home.stopping;
    // All schemas listen, so more than ten listeners are not a leak.
    setMaxListeners(0, this.stopping);
    const share = home.asHost.watch.polls ? run.share : createShare();
    this.#shared = {
      ...engines,
      run,
      stopping: this.stopping,
      lanes: new Permits(run.context.settings.lanes, longTransactionMs),
      asking: new Permits(mostAsking, longTransactionMs),
      starts: new Permits(run.context.settings.lanes + spareStarts, longTransactionMs),
      host: home.asHost,
      scan: share("scan", () => new SchemaScan(engines.stores, this.#consumer)),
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
    await this.#shared.recordAtHome();
    const { stores, run, scan, host } = this.#shared;
    if (run.call === undefined) this.#polling = scan.serve(this.#scanning(), this.stopping);
    if (run.options.listen === true)
      this.#stopListening = host.watch.listen(
        (onHint) => listenToAll(stores.home, this.#consumer, onHint),
        (schema) => void this.#hinted(schema).catch(ignore),
      );
  }

  submit(item: Item): void {
    let schema: string;
    try {
      schema = this.#shared.stores.schemaOf(item.message);
    } catch {
      const onSettled = (processed: Processed): void => passOutcome(this.context, item, processed);
      return this.#home.submit({ ...item, onSettled });
    }
    this.#of(schema).submit(item);
  }

  pendingInHand(): number {
    const counts = [...this.#schemas.values()].map(({ pendingInHand }) => pendingInHand);
    return counts.reduce((sum, count) => sum + count, this.#home.pendingInHand());
  }

  /** The consumer is only in trouble if most schemas are. Otherwise the whole process would be restarted for one of them. */
  trouble(): Trouble {
    const home = this.#home.trouble();
    const silent = new Set(this.#shared.stores.silent());
    const all = [...this.#schemas].map(([schema, one]) => ({ schema, ...one.trouble(silent.has(schema)) }));
    const ofSchemas = all.flatMap(({ schema, stuck = [] }) => stuck.map((row) => ({ ...row, schema })));
    if (home.status === "failing") all.push({ schema: this.#shared.stores.home.schema, ...home });
    const bad = all.filter(({ status }) => status !== "ok");
    const most = bad.length > all.length / 2 ? bad[0] : undefined;
    const { status, lastError } = home.status === "store-away" ? home : (most ?? { status: "ok" });
    // A missing schema is in `#schemas` whenever a message for it is being kept.
    const missing = [...this.#missing].filter((schema) => this.#schemas.get(schema)?.isFound !== true);
    const others = [...missing, ...[...silent].filter((schema) => !this.#schemas.has(schema))];
    const away = others.map((schema) => ({ schema, status: "store-away" }));
    const named = [...bad, ...away].slice(0, mostNamed).map((one) => [one.schema, one.status]);
    const transactions = all[0]?.transactions ?? home.transactions;
    // A schema does not know of a pause in `home`.
    const stuck = this.context.pause.isOn ? [] : [...(home.stuck ?? []), ...ofSchemas].slice(0, mostNamed);
    return {
      status,
      lastError,
      transactions,
      stuck,
      placement: all.find((one) => one.placement !== undefined)?.placement ?? home.placement,
      schemas: Object.fromEntries(named) as Trouble["schemas"],
    };
  }

  listening(): boolean {
    return this.#stopListening !== undefined && this.#shared.host.watch.isListening;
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

  async nothingDue(): Promise<void> {
    // First, because it hands messages to their schemas.
    await this.#home.nothingDue();
    await visitOnce(this.#shared, this.#shared.run.call!, (schema) => this.#of(schema));
  }

  async tellStores(tell: (store: Store) => Promise<unknown>): Promise<void> {
    const { stores } = this.#shared;
    await tell(stores.home);
    const endAt = performance.now() + forAllMs;
    // Those that were left out last time come first.
    for (const one of [...this.#schemas.values()].sort((a, b) => a.toldAt - b.toldAt)) {
      if (performance.now() > endAt) return;
      // Copies of what is kept elsewhere may still come, so the ids must not get older.
      if (one.state === "behind" || one.state === "away") continue;
      one.toldAt = performance.now();
      await within(tell(inTime(stores.storeOf(one.schema))).catch(ignore), answerMs);
    }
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

  async close(): Promise<void> {
    const { asking } = this.#shared;
    this.stop();
    this.#stopListening?.();
    this.#stopListening = undefined;
    await this.#polling;
    const endAt = performance.now() + forAllMs;
    const close = async (one: OneSchema): Promise<void> => {
      if (performance.now() < endAt) await one.close();
    };
    await within(
      Promise.all([...this.#schemas.values()].map((one) => asking.with(() => close(one)))),
      forAllMs,
    );
    await this.#home.close();
  }

  get #consumer(): string {
    return this.context.name.consumer;
  }

  /** Resolves with whether the schema took the message. */
  async #handOver(schema: string, message: Message): Promise<boolean> {
    const source = notesOf(message)?.taken?.source;
    // A process may have died with it. The worker of its schema finds that out, as for a redelivery.
    const origin = { source, suspect: true };
    const { settle } = await new Promise<Processed>((onSettled) =>
      this.#of(schema).submit(itemToHandle(this.context, message, { ...origin, onSettled })),
    );
    return settle === "ack";
  }

  /** Resolves with whether messages wait for a schema. One that does not answer may have some. */
  async #lookIfWaiting(schema: string, upTo: string | undefined): Promise<boolean> {
    const { storeOf, home } = this.#shared.stores;
    const isKept = await new Detour(this.#shared, schema).waits(inTime(home)).catch(() => true);
    const isWaiting =
      isKept || (await this.#shared.run.router.waits(inTime(storeOf(schema)), upTo).catch(() => true));
    if (isKept) this.#of(schema).look(true);
    else if (isWaiting) this.#of(schema).wake();
    return isWaiting;
  }

  #scanning(): Scanning {
    const begin = (schemas: readonly string[]): void => {
      void this.#shared.recordAtHome();
      const listed = new Set(schemas);
      for (const schema of schemas) this.#missing.delete(schema);
      for (const [schema, one] of this.#schemas) if (!listed.has(schema)) one.lookError = undefined;
    };
    const visit = async (schema: string, [backlog]: readonly Backlog[]): Promise<void> => {
      const { hasSlots, dueInMs, awaitsSender } = backlog!;
      if (hasSlots || dueInMs !== undefined || awaitsSender || this.#schemas.has(schema))
        await this.#of(schema).visit(backlog!);
      await this.#recordRename(schema);
    };
    const failed = (schema: string, error: unknown): void => {
      if (hasCode(error, "consumer-retired")) return this.#shared.onRetired(error as InboxError);
      // The worker of `home` reports that.
      if (this.#shared.host.isAway()) return;
      const text = `Could not look for waiting messages in schema "${schema}": ${this.context.settings.log.textOf(error)}`;
      const one = this.#schemas.get(schema);
      if (one !== undefined) one.lookError = text;
      this.context.settings.log.repeated("warn", "look", text);
    };
    return { begin, visit, failed, isKept: (schema) => this.#of(schema).look(true) };
  }

  /** Also in a schema that gets no message, because its handlers must still know this name after the next rename. */
  async #recordRename(schema: string): Promise<void> {
    const { formerConsumer } = this.context.settings;
    if (formerConsumer === undefined || this.#renamed.has(schema)) return;
    await recordFormerName(inTime(this.#shared.stores.storeOf(schema)), this.#consumer, formerConsumer);
    this.#renamed.add(schema);
  }

  async #hinted(schema: string): Promise<void> {
    const { stores } = this.#shared;
    if (schema === "" || schema === stores.home.schema) this.#shared.host.watch.hint();
    else if ((await stores.has(schema)) && !this.stopping.aborted) this.#of(schema).wake();
  }

  #of(schema: string): OneSchema {
    return this.#schemas.getOrInsertComputed(schema, () => new OneSchema(this.#shared, schema));
  }
}
