import {
  context,
  propagation,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
  type Context,
  type Link,
  type SpanOptions,
} from "@opentelemetry/api";
import type { BatchHandler, Handler, HandlerContext, MessageHandler } from "../../inbox/handler.ts";
import { keepContextForReturned } from "../../inbox/handlers/returned-context.ts";
import type { Message } from "../../message/message.ts";
import { scheduleOf } from "../../message/tick.ts";
import { systemOf } from "../../observe/messaging-system.ts";
import { reasonOf } from "../../observe/reason.ts";
import { beginsOwnTrace } from "../../outbox/own-trace.ts";
import type { PlainOption } from "../../relay/cloud-event.ts";
import type { Destination } from "../../relay/destination.ts";

type Headers = Readonly<Record<string, string>>;

/** Where the trace is, in lower case: in plain headers, in those of a CloudEvent, or where Google's Pub/Sub client puts it. */
const prefixes = ["", "ce-", "ce_", "cloudevents:", "cloudevents_", "googclient_"];
/** In an unwrapped push request of Pub/Sub, a plain `traceparent` may be from the load balancer. */
const pushPrefixes = ["googclient_", ...prefixes];

/** Handlers as methods, which TypeScript compares loosely. So a handler fits that knows its ORM or its destinations. */
interface Traceable {
  handle(message: Message<never>, context: HandlerContext): unknown;
  handleBatch(messages: readonly Message<never>[], context: HandlerContext): unknown;
}

/**
 * Runs a handler in a span that continues the trace of its message. The effects that it asks for continue it too. A span of many
 * messages has links to their traces instead. A timer begins its own trace, with a link to the span that has set it. So does a tick,
 * whose span names its schedule in the attribute `inbox.schedule.name`.
 *
 * @remarks
 * It finds the trace in the header `traceparent`, in upper or lower case, in a CloudEvent's attribute `traceparent`, or in Pub/Sub's
 * attribute `googclient_traceparent`. The SQS attribute `AWSTraceHeader` arrives as the header `x-amzn-trace-id`, which
 * `AWSXRayPropagator` reads.
 *
 * If the handler fails, the span's attribute `error.type` has the error's code or class, such as `40P01` or `TypeError`. The span
 * never has the error's text, which may quote a payload.
 *
 * If the consumer has an ORM, name the type of the pool, as in `orm: (pool: pg.Pool) => drizzle(pool)`. Otherwise TypeScript may not
 * find the type of `db`.
 */
export function traced<Own extends Traceable["handle"] | Pick<Traceable, "handleBatch">>(handler: Own): Own;
// An overload that returns a function makes TypeScript check the call last, when it knows the route's schema and ORM.
export function traced<Given extends Message, Context extends HandlerContext, Result>(
  handler: (message: Given, context: Context) => Result,
): (message: Given, context: Context) => Result;
export function traced(handler: Handler): Handler {
  return typeof handler === "function" ? tracedOne(handler) : tracedBatch(handler);
}

const tracedOne =
  (handler: MessageHandler): MessageHandler =>
  (message, given) => {
    const { id, headers, origin } = message;
    const schedule = scheduleOf(message);
    const source = origin?.source ?? schedule;
    const name = source === undefined ? "process" : `process ${source}`;
    const attributes = {
      ...operation("process", systemOf(origin)),
      "messaging.message.id": id,
      ...(origin && { "messaging.destination.name": origin.source }),
      ...(schedule !== undefined && {
        "inbox.schedule.name": schedule,
        "inbox.tick.time": message.time?.toISOString(),
      }),
    };
    // With `root`, the baggage of the cause still reaches the handler.
    const start = beginsOwnTrace(message) && { root: true, links: linksOf(message) };
    return inSpan(name, { kind: SpanKind.CONSUMER, attributes, ...start }, traceOf(headers), () =>
      handler(message, withTrace(given)),
    );
  };

const tracedBatch = ({ handleBatch }: BatchHandler): BatchHandler => ({
  handleBatch: (messages, given) =>
    inSpan("process", batchSpan(messages), ROOT_CONTEXT, () => handleBatch(messages, withTrace(given))),
});

/**
 * Sends effects in spans that continue their traces. Use it if other instrumentations run in the relay's process: a request without
 * a span of its own would begin a new trace. It adds no headers for a destination with `plain`.
 */
export function tracedDestination(destination: Destination): Destination {
  const { deliver, plain = false } = destination as Destination & PlainOption;
  if (deliver === undefined) return destination;
  return {
    ...destination,
    deliver(effect, given) {
      const attributes = {
        ...operation("send"),
        "messaging.destination.name": effect.destination,
        "messaging.message.id": effect.id,
      };
      const span = { kind: SpanKind.PRODUCER, attributes };
      return inSpan(`send ${effect.destination}`, span, traceOf(effect.headers), () =>
        deliver(plain ? effect : { ...effect, headers: { ...effect.headers, ...traceHeaders() } }, given),
      );
    },
  };
}

/** The headers that continue the current trace. Give this function to your consumer as `outbox: { headers }`. */
export function traceHeaders(): Record<string, string> {
  const headers: Record<string, string> = {};
  propagation.inject(context.active(), headers);
  return headers;
}

/** The attributes that every messaging span must have. Without a known broker, the inbox itself is the system. */
const operation = (name: "process" | "send", system = "transactional-inbox"): Record<string, string> => ({
  "messaging.system": system,
  "messaging.operation.name": name,
  "messaging.operation.type": name,
});

function traceOf(headers: Headers): Context {
  // NATS and Kafka keep the case of names, and Go's clients write `Traceparent`.
  const lower = new Map(Object.keys(headers).map((name) => [name.toLowerCase(), name]));
  const places = lower.has("x-goog-pubsub-message-id") ? pushPrefixes : prefixes;
  return propagation.extract<Headers>(ROOT_CONTEXT, headers, {
    keys: Object.keys,
    get(_, name) {
      const names = places.map((prefix) => lower.get(prefix + name.toLowerCase()));
      // Only a listed header, because a webhook throws for one that is not stored.
      const found = names.find((one) => one !== undefined) ?? lower.get(name.toLowerCase());
      return found === undefined ? undefined : headers[found];
    },
  });
}

function linksOf({ headers }: Message): Link[] {
  const linked = trace.getSpanContext(traceOf(headers));
  return linked === undefined ? [] : [{ context: linked }];
}

function batchSpan(messages: readonly Message[]): SpanOptions {
  const schedule = messages[0] && scheduleOf(messages[0]);
  const attributes = {
    ...operation("process", systemOf(messages[0]?.origin)),
    "messaging.batch.message_count": messages.length,
    ...(schedule !== undefined && { "inbox.schedule.name": schedule }),
  };
  return { kind: SpanKind.CONSUMER, attributes, links: messages.flatMap(linksOf) };
}

/** Gives the current span to the statements that the handler returns, and to its effects. */
function withTrace(given: HandlerContext): HandlerContext {
  keepContextForReturned(given.tx);
  return {
    ...given,
    outbox: {
      send: (effect) => given.outbox.send({ ...effect, headers: { ...traceHeaders(), ...effect.headers } }),
      setTimer: (timer) =>
        given.outbox.setTimer({ ...timer, headers: { ...traceHeaders(), ...timer.headers } }),
      cancel: (effect) => given.outbox.cancel(effect),
      replace: (effect) =>
        given.outbox.replace({ ...effect, headers: { ...traceHeaders(), ...effect.headers } }),
    },
  };
}

function inSpan<T>(name: string, options: SpanOptions, parent: Context, work: () => T): T {
  const span = trace.getTracer("transactional-inbox").startSpan(name, options, parent);
  // Without the error's text, which may quote a payload.
  const failed = (error: unknown): never => {
    span.setStatus({ code: SpanStatusCode.ERROR }).setAttribute("error.type", reasonOf(error)).end();
    throw error;
  };
  let result: T;
  try {
    result = context.with(trace.setSpan(parent, span), work);
  } catch (error) {
    return failed(error);
  }
  // Query builders are awaited like promises.
  if (typeof (result as PromiseLike<unknown> | undefined)?.then !== "function") {
    span.end();
    return result;
  }
  return Promise.resolve(result).then((value) => {
    span.end();
    return value;
  }, failed) as T;
}
