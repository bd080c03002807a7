import { InboxError, invalidOption } from "../../errors.ts";
import type { Identity, Received } from "../../message/message.ts";
import { namedLogger } from "../../observe/log.ts";
import { ormFrom } from "../../orm/orm.ts";
import type { SchemaStores, SchemaSubject } from "../../store/many-schemas/schema-stores.ts";
import { pastHandlers } from "../../store/past-handlers.ts";
import { tuned, tuning } from "../../util/tuning.ts";
import type { Answers } from "../calls/answers.ts";
import { receive } from "../calls/receive.ts";
import type { RouteEngine } from "../engine.ts";
import type { Given } from "../given.ts";
import type { Role } from "../lane-context.ts";
import { limits as usualLimits } from "../limits.ts";
import type { EngineOptions, SchemaOptions } from "../options.ts";
import { idempotent } from "../protection.ts";
import type { Share } from "../share.ts";
import { keepingWebhooks } from "../stored-webhooks/keep-for-tenants.ts";
import { isWebhook } from "../stored-webhooks/request-state.ts";
import { webhooksOf } from "../stored-webhooks/webhooks-in-hand.ts";
import { createWorker, type CreateWorker } from "../worker/worker.ts";
import { AllSchemas } from "./all-schemas.ts";
import { forHandOvers } from "./hand-over.ts";
import { homeRecorder } from "./home-recorder.ts";
import type { DetourParts, SchemaEngine } from "./schemas-run.ts";
import { missingSchema, strayHandler } from "./stray.ts";

/** What the engine of one schema is for. */
export interface Purpose {
  readonly role: Role;
  /** Makes what handles the messages of its runs. */
  readonly createWorker?: CreateWorker | undefined;
}

type Make = (options: SchemaOptions, purpose: Purpose) => SchemaEngine;

/** Many schemas may wait for the connections of one pool. */
const patientMs = 30_000;
// With the suffix that names a schema, it must fit where names of consumers do.
const maxConsumerBytes = 64;
const longestHandlerMs = 86_400_000;
const longHandOverMs = 5_000;

/**
 * The engine of a route over many schemas: an ordinary one for each, chosen by the message. `make` makes an ordinary engine. Messages without
 * a schema go to that of `home`.
 */
export function schemasEngine(
  options: EngineOptions & { readonly store: SchemaStores },
  share: Share,
  make: Make,
): RouteEngine {
  const { store: stores, fingerprint, retry, retention, logger } = options;
  const limits = tuned(options, usualLimits);
  const engines = new Map<string, SchemaEngine>();
  const stray = strayHandler(stores, () => Promise.resolve(false));

  function engineOf(schema: string): SchemaEngine {
    const known = engines.get(schema);
    if (known !== undefined) return known;
    const own = {
      ...options,
      store: stores.storeOf(schema),
      // One schema that is busy leaves lanes to the others.
      lanes: Math.ceil(home.context.settings.lanes / 2),
      connectTimeoutMs: options.connectTimeoutMs ?? patientMs,
      logger: namedLogger(home.context.settings.log, schema),
    };
    const made = make(own, { role: "own" });
    made.context.pause.follow(home.context.pause);
    made.context.tally.addsUpIn(home.context.tally);
    engines.set(schema, made);
    return made;
  }

  function detourOf(name: string, { store = stores.home, handler = stray }: DetourParts = {}): RouteEngine {
    // A detour only passes messages on. The engine of their schema ignores them, or keeps their history.
    const route = { ...options.route, handler, ignore: undefined, historyMs: undefined };
    const outbox = { producer: home.context.settings.outbox.producer };
    const own = { consumer: name, store, route, handler, protect: idempotent(), lanes: 1, [tuning]: limits };
    // Its handler waits for the handlers of the schema. With less time, it would give them one message after another.
    const patience = { handlerTimeoutMs: longestHandlerMs, maxTransactionMs: longHandOverMs };
    const handingOver: CreateWorker = (parts) =>
      createWorker({ ...parts, context: { ...parts.context, store: forHandOvers(parts.context.store) } });
    const all = { ...own, ...patience, outbox, fingerprint, retry, retention, logger };
    return make(all, { role: "detour", createWorker: handingOver }).engine;
  }

  // Each schema has the progress of the source, so it is told less often.
  const ofHome = { ...options[tuning], progressEveryMs: 4 * limits.progressEveryMs };
  const home: SchemaEngine = make(
    { ...options, store: stores.home, handler: stray, [tuning]: ofHome },
    {
      role: "home",
      createWorker: (parts) => new AllSchemas({ stores, engineOf, detourOf, recordAtHome }, parts),
    },
  );
  const recordAtHome = homeRecorder(stores, home.context);
  checkOptions(options);

  /** The engine of a message. Rejects if the schema is missing, or the message has none. */
  async function find(message: Received | SchemaSubject): Promise<RouteEngine> {
    await recordAtHome();
    if ("rejected" in message) return home.engine;
    const schema = stores.schemaOf(message);
    if (!(await stores.has(schema))) throw new InboxError("schema-missing", missingSchema(schema));
    return engineOf(schema).engine;
  }

  /** Gives each engine its part of the messages. Resolves with the answers in the order of the messages. */
  async function divide<Answer>(
    list: readonly Given[],
    call: (engine: RouteEngine, part: readonly Received[]) => Promise<readonly Answer[]>,
  ): Promise<Answer[]> {
    const messages = list.map((given) => receive(given));
    const found = await Promise.all(messages.map((message) => find(message).catch(() => home.engine)));
    const answers: Answer[] = [];
    const callWithPart = async ([engine, places]: [RouteEngine, number[]]): Promise<void> => {
      const own = places.map((i) => messages[i]!);
      const all = await call(engine, own);
      for (const [at, i] of places.entries()) answers[i] = all[at]!;
    };
    await Promise.all([...Map.groupBy(messages.keys(), (i) => found[i]!)].map(callWithPart));
    return answers;
  }

  const storing = pastHandlers(stores.home, webhooksOf(share).spare);
  const keep = keepingWebhooks({ stores, storing, home: home.engine, detourOf });
  return {
    ...home.engine,
    answers: answersOf(home.engine.answers, find),
    async process(message, call) {
      const [answer] = await divide([message], async (own, [one]) => [await own.process(one!, call)]);
      return answer!;
    },
    processBatch: (messages, call) => divide(messages, (own, part) => own.processBatch(part, call)),
    async processInTransaction(tx, given, work) {
      const message = receive(given);
      return (await find(message)).processInTransaction(tx, message, work);
    },
    accept: (messages, source) =>
      divide(messages, (own, part) =>
        own !== home.engine && part.every(isWebhook)
          ? Promise.all(part.map((one) => keep(own, one)))
          : own.accept(part, source),
      ),
    async acceptInTransaction(tx, given) {
      const message = receive(given);
      return (await find(message)).acceptInTransaction(tx, message);
    },
    dryRun: async (given, dryRunOptions) => (await find(receive(given))).dryRun(given, dryRunOptions),
  };
}

function checkOptions({ protect, consumer, orm, store }: EngineOptions): void {
  if (protect?.kind === "offsets")
    throw invalidOption(
      "protect: offsets() remembers one position for a whole partition, so it does not work with many schemas. Use ids() or versions().",
    );
  if (Buffer.byteLength(consumer) > maxConsumerBytes)
    throw invalidOption(`With many schemas, name may have ${maxConsumerBytes} bytes at most.`);
  if (orm !== undefined && ormFrom(orm, store.driver.name).on === undefined)
    throw invalidOption(
      "With many schemas, orm must be Drizzle, Kysely, Knex or a Pool of pg: others open transactions of their own.",
    );
}

/** The responses of each schema are in it. */
const answersOf = (usual: Answers, find: (message: SchemaSubject) => Promise<RouteEngine>): Answers => {
  const of = async (message: Identity & { readonly key?: string | undefined }): Promise<Answers> =>
    (await find({ ...message, key: message.key })).answers;
  return {
    ...usual,
    keep: async (message, answer) => (await of(message)).keep(message, answer),
    keepNow: async (message, answer) => (await of(message)).keepNow(message, answer),
    find: async (message) => (await of(message)).find(message),
    isScheduled: async (message) => (await of(message)).isScheduled(message),
    meetCopy: async (message) => (await of(message)).meetCopy(message),
    findStored: async (message) => (await of(message)).findStored(message),
    noteRefusal: async (message, status) => (await of(message)).noteRefusal(message, status),
    waits: async (message) => (await of(message)).waits(message),
  };
};
