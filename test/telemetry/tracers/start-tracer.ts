// Starts a real tracer with its default settings. Its spans stay in this process.
import { once } from "node:events";
import { createRequire } from "node:module";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";

export interface SeenSpan {
  readonly id: string;
  readonly parentId: string | undefined;
  /** Its SQL, or else its name. */
  readonly text: string;
}

export interface Tracer {
  readonly inSpan: <T>(name: string, work: () => Promise<T>) => Promise<T>;
  spans(): Promise<readonly SeenSpan[]>;
}

const loadFrom = (folder: string, name: string): unknown => createRequire(join(folder, "package.json"))(name);

/** `folder`: where the tracer is installed. */
export async function startOpenTelemetry(folder: string): Promise<Tracer> {
  const { context, trace } = await import("@opentelemetry/api");
  const { AsyncLocalStorageContextManager } = await import("@opentelemetry/context-async-hooks");
  const { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } =
    await import("@opentelemetry/sdk-trace");
  const exporter = new InMemorySpanExporter();
  trace.setGlobalTracerProvider(
    new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }),
  );
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
  const { PgInstrumentation } = loadFrom(folder, "@opentelemetry/instrumentation-pg") as {
    PgInstrumentation: new (options: object) => { enable(): void };
  };
  new PgInstrumentation(JSON.parse(process.env["PG_INSTRUMENTATION"] ?? "{}") as object).enable();
  createRequire(import.meta.url)("pg");
  return {
    inSpan: (name, work) =>
      trace.getTracer("shop").startActiveSpan(name, (span) => work().finally(() => span.end())),
    spans: async () =>
      exporter.getFinishedSpans().map((span) => ({
        id: span.spanContext().spanId,
        parentId: span.parentSpanContext?.spanId,
        text: (span.attributes["db.query.text"] as string | undefined) ?? span.name,
      })),
  };
}

interface Sentry {
  init(options: object): void;
  startSpan<T>(options: { name: string }, work: () => T): T;
  flush(ms: number): Promise<boolean>;
}

interface SentrySpan {
  readonly span_id: string;
  readonly parent_span_id?: string;
  readonly name: string;
  readonly attributes?: Readonly<Record<string, { readonly value: string } | undefined>>;
}

type Envelope = [unknown, [{ type: string }, { items: SentrySpan[] }][]];

export async function startSentry(folder: string): Promise<Tracer> {
  const sentry = loadFrom(folder, "@sentry/node") as Sentry;
  // Sentry needs an address, although this transport never uses it.
  const own = createServer((socket) => socket.destroy())
    .listen(0, "127.0.0.1")
    .unref();
  await once(own, "listening");
  const spans: SentrySpan[] = [];
  async function send([, items]: Envelope): Promise<object> {
    for (const [{ type }, body] of items) if (type === "span") spans.push(...body.items);
    return {};
  }
  sentry.init({
    dsn: `http://key@127.0.0.1:${(own.address() as AddressInfo).port}/1`,
    tracesSampleRate: 1,
    spotlight: false,
    transport: () => ({ send, flush: async () => true }),
  });
  return {
    inSpan: (name, work) => sentry.startSpan({ name }, work),
    async spans() {
      await sentry.flush(60_000);
      return spans.map((span) => ({
        id: span.span_id,
        parentId: span.parent_span_id,
        text: span.attributes?.["db.query.text"]?.value ?? span.name,
      }));
    },
  };
}
