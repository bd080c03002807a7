// The user's code: what the service and the replays do with a message.
import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import type {
  BuiltStatement,
  ConsumerDefinition,
  ConsumerOutbox,
  Handler,
  HandlerContext,
  ManySchemasOptions,
  Message,
  MessageHandler,
  PayloadKeys,
  formats,
} from "transactional-inbox";
import {
  consumer,
  isForLater,
  now,
  pageHeader,
  producer,
  schemaOf,
  type Body,
  type EffectBody,
} from "../protocol.ts";
import type { Product } from "../release.ts";
import { isCall, keepsHistory, type Setup } from "../setup.ts";
import { payloadKeys } from "./config.ts";

/** What a handler does beside its booking. */
export interface Conduct {
  readonly failsAtCommit?: boolean;
  /** Whether it returns an update that changes no row in place of its booking. The message is lost unless that fails it. */
  readonly missesRow?: boolean;
  readonly keepsTransaction?: boolean;
  /** What it returns: `retryIn` or `quarantine`. */
  readonly verdict?: unknown;
}

/** What the handlers of one process or replay have in common. */
export interface Application {
  readonly product: Product;
  readonly setup: Setup;
  readonly name: string;
  /** Who handles: the consumer or a replay. */
  readonly by: string;
  readonly process: number;
  /** The outbox of the consumer, for effects outside the handler's context. */
  readonly outbox: () => ConsumerOutbox;
  /** Called for each message. It may throw. */
  readonly meet: (body: Body, way: string) => Conduct | undefined;
  /** Called if a message is premature, and the message that it needs is not booked. It throws. */
  readonly fail?: (body: Body, way: string) => never;
  /** Runs a statement with the ORM. */
  readonly throughOrm?:
    ((db: unknown, text: string, values: readonly unknown[]) => Promise<unknown>) | undefined;
}

const contexts = new AsyncLocalStorage<HandlerContext>();
/** The message whose callback ran last in this process, by handler and key. */
const cache = new Map<string, string>();

export const bodyOf = (message: Message): Body => message.json() as Body;

interface Parts {
  readonly producer: string;
  readonly keyPath: string;
  readonly typePath: string;
  readonly timePath?: string;
}

/** What all formats find in the same way. */
export const partsOf = ({ times }: Setup): Parts => ({
  producer,
  keyPath: "/key",
  typePath: "/type",
  ...(times === "none" ? {} : { timePath: "/time" }),
});

export const formatOf = ({ core }: Product, setup: Setup): ReturnType<typeof formats.json> =>
  core.formats.json({
    idPath: "/id",
    ...partsOf(setup),
    ...(setup.keyFrom === true && { keyPath: undefined, keyFrom: (event: { key?: string }) => event.key }),
    ...(setup.producerFunction === true && { producer: () => producer }),
    ...(setup.producerAlias === true && {
      producer: setup.producerFunction === true ? () => "renamed" : "renamed",
      producerAliases: { renamed: producer },
    }),
    ...(setup.tenants.length === 0 ? {} : { tenantPath: "/tenant" }),
  });

export const encryptionOf = ({ encrypted }: Setup): { readonly payloadKeys?: PayloadKeys } =>
  encrypted ? { payloadKeys } : {};

export const historyOf = (setup: Setup): { readonly history?: string } =>
  keepsHistory(setup) ? { history: "30d" } : {};

/** Says in which schema each tenant has its inbox. */
export const schemasOf = (name: string): Pick<ManySchemasOptions, "schema" | "schemas"> => ({
  schema: ({ tenant }) => schemaOf(name, tenant),
  schemas: `${name}_*`,
});

export const aroundOf = ({ outbox }: Setup): Pick<ConsumerDefinition, "around"> =>
  outbox === "around" ? { around: (context, next) => contexts.run(context, next) } : {};

/** Returns a handler that books each message as a row, and requests its effects. */
export function handlerOf(application: Application, way: string): Handler {
  const { product, setup } = application;
  const { byType } = product.core;
  const returning: MessageHandler = (message, context) => {
    const { failsAtCommit, missesRow, verdict } = begin(application, way, message, context);
    if (missesRow) return updateOfNoRow(application, message);
    for (const effect of effectsOf(application, message)) outboxIn(setup, context).send(effect);
    if (verdict !== undefined) return verdict;
    const slowMs = slownessOf(application, message);
    const row = booking(application, way, message, null);
    const more = [
      ...(slowMs > 0 ? [product.core.statement("select pg_sleep($1)", [slowMs / 1_000])] : []),
      ...(failsAtCommit ? [breach(application, message)] : []),
    ];
    return more.length === 0 ? row : [row, ...more];
  };
  const reading: MessageHandler = (message, context) => readThenBook(application, way, message, context);
  if (setup.form === "batch" && !isCall(way) && application.by === consumer) {
    return {
      async handleBatch(messages, context) {
        for (const message of messages) await readThenBook(application, way, message, context);
      },
    };
  }
  const handle: MessageHandler = (message, context) =>
    (setup.form === "statements" && bodyOf(message).needs === undefined ? returning : reading)(
      message,
      context,
    );
  const viewed: MessageHandler = async (message, context) => {
    await book(application, context, booking(application, way, message, null));
    for (const effect of effectsOf(application, message)) outboxIn(setup, context).send(effect);
    return product.core.ignored("Nobody counts views.");
  };
  const types: Record<string, MessageHandler> = { paid: handle };
  if (setup.returnsIgnored === true) types["viewed"] = viewed;
  return setup.byType ? byType(types, { others: "ignore" }) : handle;
}

const book = (
  { throughOrm }: Application,
  { tx, db }: HandlerContext,
  row: BuiltStatement,
): Promise<unknown> => (throughOrm === undefined ? tx.query(row) : throughOrm(db, row.text, row.values));

/** Counts the rows of the key without a lock, so two handlers that overlap write the same count. */
async function readThenBook(
  application: Application,
  way: string,
  message: Message,
  context: HandlerContext,
): Promise<unknown> {
  const { setup, name, by } = application;
  const { tx } = context;
  const schema = schemaOf(name, message.tenant);
  const count = `select count(*)::int as seen from ${schema}.booking where by = $1 and key = $2`;
  const { key, needs } = bodyOf(message);
  const { rows } = await tx.query<{ seen: number }>(count, [by, key]);
  if (needs !== undefined) {
    const found = await tx.query(`select from ${schema}.booking where by = $1 and id = $2`, [by, needs]);
    if (found.rowCount === 0) application.fail?.(bodyOf(message), way);
  }
  if (slownessOf(application, message) > 0) await sleep(slownessOf(application, message));
  const row = booking(application, way, message, rows[0]!.seen);
  await book(application, context, row);
  const { failsAtCommit, keepsTransaction, verdict } = begin(application, way, message, context);
  if (failsAtCommit) await tx.query(breach(application, message));
  for (const effect of effectsOf(application, message)) {
    if (setup.outbox === "own") await application.outbox().send(tx, { ...effect, id: effect.id! });
    else outboxIn(setup, context).send(effect);
  }
  // If this worked, the message would be booked twice. The messages of a batch share their handler, which may still run then.
  if (keepsTransaction && setup.form !== "batch")
    void sleep(5)
      .then(() => tx.query(row))
      .catch(() => undefined);
  const redirects = setup.redirects === true && way === "http";
  return verdict ?? (redirects ? Response.redirect("http://localhost/thank-you", 303) : undefined);
}

function slownessOf({ by }: Application, message: Message): number {
  const { slowMs = 0, slowUntil = 0 } = bodyOf(message);
  return by === consumer ? Math.max(slowMs, slowUntil - now()) : 0;
}

const updateOfNoRow = ({ product, name }: Application, { tenant }: Message): BuiltStatement =>
  product.core.statement(`update ${schemaOf(name, tenant)}.booking set amount = 0 where id = $1`, ["none"]);

/** Violates a deferred constraint. */
const breach = ({ product, name }: Application, message: Message): BuiltStatement =>
  product.core.statement(`insert into ${schemaOf(name, message.tenant)}.deferred values ($1), ($1)`, [
    bodyOf(message).version,
  ]);

const outboxIn = ({ outbox }: Setup, context: HandlerContext): HandlerContext["outbox"] =>
  (outbox === "around" ? contexts.getStore()! : context).outbox;

function begin(
  { product, setup, name, by, meet }: Application,
  way: string,
  message: Message,
  context: HandlerContext,
): Conduct {
  // This throws unless `keepHeaders` has kept the header.
  if (setup.readsPageToken === true) (context as { request?: Request }).request?.headers.get(pageHeader);
  const conduct = meet(bodyOf(message), way);
  const { key } = bodyOf(message);
  // A replay has no joined client.
  const afterCommit = (callback: () => void): void =>
    setup.joined === true && by === consumer
      ? void product.core.afterCommit(callback)
      : context.afterCommit(callback);
  if (setup.callbacks) afterCommit(() => void cache.set(`${name} ${by} ${key}`, message.id));
  // The next message of its key must then wait for another transaction.
  else if (setup.transactions === "shared" && bodyOf(message).version % 4 === 0) afterCommit(() => undefined);
  return conduct ?? {};
}

export function booking(
  { product, setup, name, by, process }: Application,
  way: string,
  message: Message,
  seen: number | null,
): BuiltStatement {
  const { key, version, amount, tenant, event } = bodyOf(message);
  const cached = cache.get(`${name} ${by} ${key}`) ?? null;
  // With tenants, the inbox must find the table of the message's schema.
  const table = tenant === "" ? `${name}.booking` : "booking";
  return product.core.statement(
    `insert into ${table} (by, id, key, version, amount, way, process, earlier, cached, at, stamp)
     values ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, ${setup.stamps ? "now()" : "null"})`,
    [by, event ?? message.id, key, version, amount, way, process, seen, cached, now()],
  );
}

function effectsOf(
  { setup, by }: Application,
  message: Message,
): Parameters<HandlerContext["outbox"]["send"]>[0][] {
  const { id, key, effects } = bodyOf(message);
  const inheritsTenant = setup.form !== "batch" && setup.outbox !== "own";
  return effects.map((wish) => ({
    ...(hasGivenIds(setup) ? { id: givenId(id, by) } : {}),
    destination: wish.destination,
    ...(inheritsTenant ? {} : { tenant: message.tenant }),
    key: isForLater(wish) ? undefined : key,
    lifetimeMs: wish.lifetimeMs,
    delayMs: wish.delayMs,
    json: { ...wish, of: id, by } satisfies EffectBody,
  }));
}

/** A batch handler cannot leave the id out. */
export const hasGivenIds = ({ effectIds, form }: Setup): boolean => effectIds === "given" || form === "batch";

export const givenId = (id: string, by: string): string =>
  by === consumer ? `receipt/${id}` : `${by}/${id}`;
