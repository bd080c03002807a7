import type { StandardSchemaV1 } from "@standard-schema/spec";
import { InboxError, invalidOption } from "../../errors.ts";
import type { Identity, Received } from "../../message/message.ts";
import { namedLogger } from "../../observe/log.ts";
import { ormFrom } from "../../orm/orm.ts";
import type { SchemaStores, SchemaSubject } from "../../store/many-schemas/schema-stores.ts";
import { pastHandlers } from "../../store/past-handlers.ts";
import { webhooksOf } from "../stored-webhooks/webhooks-in-hand.ts";
import { unshared, type Share } from "../share.ts";
import { homeRecorder } from "./home-recorder.ts";
import type { Answers } from "../calls/answers.ts";
import type { Handler } from "../handler.ts";
import type { Given, Inbox } from "../inbox.ts";
import type { JoinedResult } from "../calls/joined-result.ts";
import type { Limits } from "../limits.ts";
import type { InboxOptions } from "../options.ts";
import { idempotent, type Protection } from "../protection.ts";
import { isList, listOf, receive } from "../calls/receive.ts";
import { createWorker, type CreateWorker } from "../worker/worker.ts";
import { AllSchemas } from "./all-schemas.ts";
import { forHandOvers } from "./hand-over.ts";
import { isWebhook } from "../stored-webhooks/request-state.ts";
import { keepingWebhooks } from "../stored-webhooks/keep-for-tenants.ts";
import type { SchemaInbox } from "./schemas-run.ts";
import { missingSchema, strayHandler } from "./stray.ts";
import { namedSource, type CallOptions } from "../routing/call-options.ts";
import type { Routing } from "../routing/routing.ts";

export type AnyOptions = InboxOptions<StandardSchemaV1 | undefined>;

/** What an inbox of one schema is for. */
export interface Purpose {
  readonly limits: Limits;
  readonly role: "tenant" | "home" | "detour";
  /** Makes what handles the messages of its runs. */
  readonly createWorker?: CreateWorker;
}

type Make = (options: AnyOptions, purpose: Purpose) => SchemaInbox;

/** Many schemas may wait for the connections of one pool. */
const patientMs = 30_000;
// With the suffix that names a schema, it must fit where names of consumers do.
const maxConsumerBytes = 64;
const longestHandlerMs = 86_400_000;
const longHandOverMs = 5_000;

/**
 * An inbox over many schemas: an ordinary one for each, chosen by the message. `make` makes an ordinary inbox. Messages without a schema
 * go to that of `home`.
 */
export function schemasInbox(
  options: AnyOptions & { readonly store: SchemaStores },
  {
    limits,
    routing,
    share: shared,
  }: { readonly limits: Limits; readonly routing: Routing; readonly share: Share },
  make: Make,
): Inbox {
  const { store: stores, consumer, fingerprint, retry, retention, logger } = options;
  const inboxes = new Map<string, SchemaInbox>();

  function inboxOf(schema: string): SchemaInbox {
    const known = inboxes.get(schema);
    if (known !== undefined) return known;
    const own = {
      ...options,
      store: stores.storeOf(schema),
      // One schema that is busy leaves lanes to the others.
      lanes: Math.ceil(home.context.settings.lanes / 2),
      connectTimeoutMs: options.connectTimeoutMs ?? patientMs,
      logger: namedLogger(home.context.settings.log, schema),
    };
    const made = make(own, { limits, role: "tenant" });
    made.context.pause.follow(home.context.pause);
    made.context.tally.addsUpIn(home.context.tally);
    inboxes.set(schema, made);
    return made;
  }

  const detourOf = (name: string, store = stores.home): Inbox => {
    const own = { consumer: name, store, protect: idempotent(), lanes: 1 };
    // Its handler waits for the handlers of the schema. With less time, it would give them one message after another.
    const patience = { handlerTimeoutMs: longestHandlerMs, maxTransactionMs: longHandOverMs };
    const handingOver: CreateWorker = (parts) =>
      createWorker({ ...parts, context: { ...parts.context, store: forHandOvers(parts.context.store) } });
    const all = { ...own, ...patience, fingerprint, retry, retention, logger };
    return make(all, { limits, role: "detour", createWorker: handingOver }).inbox;
  };

  // Each schema has the progress of the source, so it is told less often.
  const home: SchemaInbox = make(
    { ...options, store: stores.home },
    {
      limits: { ...limits, progressEveryMs: 4 * limits.progressEveryMs },
      role: "home",
      createWorker(parts) {
        checkProtect(parts.context.settings.protect);
        return new AllSchemas({ stores, inboxOf, detourOf, recordAtHome }, parts);
      },
    },
  );
  const recordAtHome = homeRecorder(stores, home.context);
  checkProtect(home.context.settings.protect);
  if (Buffer.byteLength(consumer) > maxConsumerBytes)
    throw invalidOption(`With many schemas, consumer may have ${maxConsumerBytes} bytes at most.`);
  if (options.orm !== undefined && ormFrom(options.orm, stores.driver.name).on === undefined)
    throw invalidOption(
      "With many schemas, orm must be Drizzle, Kysely, Knex or a Pool of pg: others open transactions of their own.",
    );

  /** The inbox of a message. Rejects if the schema is missing, or the message has none. */
  async function find(message: Received | SchemaSubject): Promise<Inbox> {
    await recordAtHome();
    if ("rejected" in message) return home.inbox;
    const schema = stores.schemaOf(message);
    if (!(await stores.has(schema))) throw new InboxError("schema-missing", missingSchema(schema));
    return inboxOf(schema).inbox;
  }

  /** Gives each inbox its share of the messages, with the handler for them. Resolves with the answers in the order of the messages. */
  async function divide<Answer>(
    list: readonly Given[],
    handler: Handler,
    call: (inbox: Inbox, share: readonly Received[], handler: Handler) => Promise<readonly Answer[]>,
  ): Promise<Answer[]> {
    const messages = list.map(receive);
    const inboxes = await Promise.all(messages.map((message) => find(message).catch(() => home.inbox)));
    const answers: Answer[] = [];
    const share = async (inbox: Inbox): Promise<void> => {
      const places = messages.flatMap((_, i) => (inboxes[i] === inbox ? [i] : []));
      const own = places.map((i) => messages[i]!);
      const all = await call(inbox, own, inbox === home.inbox ? stray : handler);
      for (const [at, i] of places.entries()) answers[i] = all[at]!;
    };
    await Promise.all([...new Set(inboxes)].map(share));
    return answers;
  }

  /** A message without a schema gets another handler, but keeps its source. */
  const sourced = (handler: object, call: CallOptions | undefined): CallOptions => ({
    ...call,
    source: namedSource(call) ?? routing.sourceOfCall(handler),
  });

  const storing = shared === unshared ? stores.home : pastHandlers(stores.home, webhooksOf(shared).spare);
  const keep = keepingWebhooks({ stores, storing, home: home.inbox, detourOf });
  const stray = strayHandler(stores, () => Promise.resolve(false));
  return {
    ...home.inbox,
    answers: answersOf(home.inbox.answers, find),
    async process(message, handler, call) {
      const [answer] = await divide([message], handler, async (own, [one], its) => [
        await own.process(one!, its as typeof handler, sourced(handler, call)),
      ]);
      return answer!;
    },
    processBatch: (messages, handler, call) =>
      divide(messages, handler, (own, share, its) =>
        own.processBatch(share, its as typeof handler, sourced(handler, call)),
      ),
    async processInTransaction(tx, given, work, call) {
      const message = receive(given);
      return (await find(message)).processInTransaction(tx, message, work, sourced(work, call));
    },
    accept: (async (given: Given | readonly Given[], call: CallOptions = {}) => {
      const answers = await divide(listOf(given), stray, (own, share) =>
        own !== home.inbox && share.every(isWebhook)
          ? Promise.all(share.map((one) => keep(own, one, call)))
          : own.accept(share, call),
      );
      return isList(given) ? answers : answers[0];
    }) as Inbox["accept"],
    acceptInTransaction: (async (tx: unknown, given: Given | readonly Given[], call?: CallOptions) => {
      const answers: JoinedResult<never>[] = [];
      for (const message of listOf(given).map(receive))
        answers.push(await (await find(message)).acceptInTransaction(tx, message, call));
      return isList(given) ? answers : answers[0];
    }) as Inbox["acceptInTransaction"],
    async dryRun(given, handler, dryRunOptions) {
      return (await find(receive(given))).dryRun(given, handler, dryRunOptions);
    },
  };
}

function checkProtect({ kind }: Protection): void {
  if (kind === "offsets")
    throw invalidOption(
      "protect: offsets() remembers one position for a whole partition, so it does not work with many schemas. Use ids() or versions().",
    );
}

/** The responses of each schema are in it. */
const answersOf = (usual: Answers, find: (message: SchemaSubject) => Promise<Inbox>): Answers => {
  const of = async (message: Identity & { readonly key?: string | undefined }): Promise<Answers> =>
    (await find({ ...message, key: message.key })).answers;
  return {
    ...usual,
    keep: async (message, answer) => (await of(message)).keep(message, answer),
    keepNow: async (message, answer) => (await of(message)).keepNow(message, answer),
    find: async (message) => (await of(message)).find(message),
    isScheduled: async (message, source) => (await of(message)).isScheduled(message, source),
    meetCopy: async (message, source) => (await of(message)).meetCopy?.(message, source),
    waits: async (message, source) => (await of(message)).waits(message, source),
  };
};
