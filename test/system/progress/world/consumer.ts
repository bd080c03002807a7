import type pg from "pg";
import type { HandlerEffect } from "../../../../src/inbox/handlers/handler-outbox.ts";
import type { Consumer, MessageHandler } from "../../../../src/index.ts";
import type { Destination, Effect } from "../../../../src/relay.ts";
import { show, type Books, type Call } from "../judge/books.ts";
import { judgeCall } from "../judge/calls.ts";
import { recipientOf, retry, timeoutMs } from "../scenario.ts";
import { sleep } from "./clock.ts";
import type { Product } from "./product.ts";

export interface ConsumerParts {
  readonly product: Product;
  readonly books: Books;
  /** The books of all consumers, by their names. */
  readonly allBooks: ReadonlyMap<string, Books>;
  readonly pool: pg.Pool;
  readonly replica: number;
  readonly routes: readonly string[];
}

/** The application's route, whose handler requests the effect that its message describes. */
const requests: { readonly handler: MessageHandler } = {
  handler: (message, { outbox }) => void outbox.send(message.json() as HandlerEffect),
};

/** Declares the scenario's consumer: with its routes for the worker, or with the destination `out` for the relay. */
export function consumerOf(parts: ConsumerParts): Consumer {
  const { product, books, pool, replica, routes } = parts;
  const note = (text: string): void => books.note(`replica ${replica} logs: ${text}`);
  const { consumer: name, webhooks } = books.scenario;
  const common = { name, pool, logger: { debug() {}, info() {}, warn: note, error: note } };
  if (books.scenario.part === "relay") {
    const destinations = { out: { via: () => destinationOf(parts) } };
    return product.defineConsumer({ ...common, destinations, ...(replica < 0 && { routes: { requests } }) });
  }
  const handler = async (
    { id }: { id: string },
    { tx, signal }: { tx: unknown; signal: AbortSignal },
  ): Promise<void> => {
    if (!(await answer(parts, [id], signal))) throw new Error("The handler has failed.");
    await (tx as pg.PoolClient).query("insert into applied (id) values ($1)", [id]);
  };
  const route = webhooks && {
    format: product.formats.json({ producer: "shop", idPath: "/id", tenantPath: "/tenant", keyPath: "/key" }),
    webhook: { verify: false, keepFailed: true, storeAfterMs: webhooks.storeAfterMs } as const,
  };
  return product.defineConsumer({
    ...common,
    retry,
    lanes: books.scenario.calls,
    handlerTimeoutMs: timeoutMs,
    routes: Object.fromEntries(
      routes.map((one) => [one, { ...route, keyless: books.scenario.keyless, handler }]),
    ),
  });
}

function destinationOf(parts: ConsumerParts): Destination {
  const { product, books } = parts;
  const { scenario } = books;
  const { calls: concurrency, maxBatch, rateLimit, recipients } = scenario;
  const options = { concurrency, timeoutMs, retry, rateLimit };
  const send = async (
    effects: readonly Effect[],
    signal: AbortSignal,
  ): Promise<ReturnType<Product["sent" | "again"]>> =>
    (await receive(parts, effects, signal))
      ? product.sent()
      : product.again(new Error("The call has failed."), { fault: "effect" });
  if (maxBatch !== undefined)
    return {
      ...options,
      maxBatch,
      async deliverBatch(effects, { signal }) {
        const ofProducers = [...Map.groupBy(effects, ({ producer }) => producer)];
        const given = new Map(ofProducers.map(([producer, own]) => [producer, send(own, signal)]));
        return Promise.all(effects.map(({ producer }) => given.get(producer)!));
      },
    };
  const deliver: Destination["deliver"] = (effect, { signal }) => send([effect], signal);
  if (recipients === undefined) return { ...options, deliver };
  if (recipients === "custom")
    return { ...options, deliver, recipientOf: ({ tenant }) => recipientOf(scenario, tenant)! };
  // A request would take real time, so `deliver` is replaced, and nothing asks for an endpoint.
  const endpoint = (): never => {
    throw new Error("No request is made.");
  };
  return { ...product.webhookDestination({ ...options, endpoint }), deliver };
}

/** Plays this consumer's receiver for effects of one producer. The call goes into that producer's books. */
function receive(parts: ConsumerParts, effects: readonly Effect[], signal: AbortSignal): Promise<boolean> {
  const { id, producer } = effects[0]!;
  const books = parts.allBooks.get(producer)!;
  if (books !== parts.books) {
    const text = `${show(books.entries.get(id)!)} went to the receiver of ${parts.books.scenario.consumer}`;
    books.fault("wrong receiver", `${text} at ${books.time}`);
  }
  return answer(
    { ...parts, books },
    effects.map((effect) => effect.id),
    signal,
  );
}

/** Plays the other side of one call, and enters it in the books. Resolves with whether it has succeeded. */
async function answer(
  { books, replica }: ConsumerParts,
  ids: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const entries = ids.map((id) => books.entries.get(id)!);
  const call: Call = { entries, replica, at: books.time, endedAt: Infinity };
  const hangs = entries.some(({ job, calls }) => job.hangs && calls.length === 0);
  const fails = entries.some(({ job, calls }) => calls.length < (job.failures ?? 0));
  books.note(`replica ${replica} begins ${entries.map(show).join(", ")}`);
  judgeCall(books, call);
  for (const { calls } of [books, ...entries]) calls.push(call);
  const isAnswered = await sleep(
    hangs ? 10 * timeoutMs : Math.max(...entries.map(({ job }) => job.callMs)),
    signal,
  );
  call.endedAt = books.time;
  call.outcome = !isAnswered ? "aborted" : fails ? "failed" : "succeeded";
  books.note(`replica ${replica} ends ${ids.join(", ")}: ${call.outcome}`);
  if (call.outcome !== "succeeded") return false;
  for (const entry of entries) entry.succeededAt = Math.min(entry.succeededAt, books.time);
  return true;
}
