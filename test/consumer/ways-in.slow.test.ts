// One table: each way by which a message reaches a route, against what its handler gets and what it can do.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import pg from "pg";
import { sqsLambda } from "../../src/sqs.ts";
import {
  createAdmin,
  defineConsumer,
  formats,
  ignored,
  ndjson,
  postgres,
  quarantine,
  retryIn,
  sent,
  sql,
  type Consumer,
  type RouteContext,
} from "../../src/index.ts";
import type { Message } from "../../src/message/message.ts";
import { replay, replayFile } from "../../src/replay.ts";
import { routeHere } from "../../src/testing/route-here.ts";
import { samplesFrom } from "../../src/testing/samples.ts";
import { createTestKit, type TestKit } from "../../src/testing.ts";
import { memoryBroker } from "../inbox/many-schemas/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { testUrl } from "../support/postgres.ts";
import { until } from "../support/wait.ts";
import { quietly } from "./support.ts";
import { resultOf, resultsOf } from "../support/failed-call.ts";

type Context = RouteContext<undefined, { mail: unknown }>;

const book = (entry: string) => sql`insert into public.booking (entry) values (${entry})`;

const afterWriting =
  (then: (context: Context, entry: string) => unknown) => async (entry: string, context: Context) => {
    await context.tx.query(book(entry));
    return then(context, entry);
  };

const answers = (status: number) => afterWriting(() => new Response("An answer.", { status }));

/** What a handler can do, and whether its booking is committed then. */
const deeds: Record<string, [isCommitted: boolean, act: (entry: string, context: Context) => unknown]> = {
  "returns nothing": [true, afterWriting(() => undefined)],
  "returns a value": [true, afterWriting(() => ({ total: 5 }))],
  "returns a statement": [true, book],
  "returns a list of statements": [true, (entry) => [book(entry)]],
  "requests an effect": [
    true,
    afterWriting(({ outbox }, id) => void outbox.send({ destination: "mail", id, json: {} })),
  ],
  "answers 200": [true, answers(200)],
  "answers 400": [false, answers(400)],
  "answers 503": [false, answers(503)],
  "returns retryIn": [false, afterWriting(() => retryIn(1))],
  "returns quarantine": [false, afterWriting(() => quarantine("It is wrong."))],
  "returns ignored": [false, afterWriting(() => ignored("No such team."))],
  "returns an error": [false, afterWriting(() => new Error("It went wrong."))],
  throws: [false, afterWriting(() => Promise.reject(new Error("It went wrong.")))],
  "drops a statement": [false, afterWriting((_, entry) => void book(entry))],
};

const event = { id: "e1", type: "paid", account: "alice", seller: "acme" };
const given = { producer: "shop", id: "e1", json: event };
const oneEvent = formats.json({
  producer: "shop",
  idPath: "/id",
  keyPath: "/account",
  typePath: "/type",
  tenantFrom: { path: "/seller" },
});
const listOfEvents = formats.custom(({ body }) =>
  (JSON.parse(Buffer.from(body!).toString()) as (typeof event)[]).map((one) => ({
    producer: "shop",
    id: one.id,
    key: one.account,
    type: one.type,
    tenant: one.seller,
    payload: JSON.stringify(one),
  })),
);

const post = (json: unknown): Request =>
  new Request("http://shop.example/hook?v=1", {
    method: "POST",
    headers: { "x-shop": "berlin" },
    body: JSON.stringify(json),
  });

interface Scene {
  readonly consumer: Consumer;
  readonly kit: TestKit;
  readonly file: string;
  readonly broker: ReturnType<typeof memoryBroker>;
  /** Makes the next call of the handler end like this, before it does its deed. */
  readonly first: (result: () => unknown) => void;
}

interface Way {
  /** What the route declares besides its handler. Default: a webhook. */
  readonly route?: (broker: Scene["broker"]) => object;
  /** Resolves with whether the deed would be committed, if the tables cannot tell. */
  readonly bring: (scene: Scene) => Promise<unknown>;
  /** Only a message that came by webhook has a request. */
  readonly request: "the original" | "none";
  /** The original consumer has sent them. */
  readonly dropsEffects?: true;
}

const payments = ({ consumer }: Scene) => consumer.route("payments");
const runDue = ({ consumer }: Scene) => consumer.runDue({ timeLimitMs: 120_000 });
const readFile = async (scene: Scene, from = scene.file) =>
  (await payments(scene).run((route) => ndjson({ ...route, from }))).finished;
const down = (): never => {
  throw new Error("A service is down.");
};

async function retryQuarantined(scene: Scene): Promise<void> {
  const admin = createAdmin({ store: postgres(scene.kit.pool) });
  const filter = { consumer: scene.consumer.name };
  await admin.decideMany("retry", filter, { by: "ann", why: "mended", expected: 1 });
  await runDue(scene);
}

async function storeWebhook(scene: Scene): Promise<void> {
  scene.first(down);
  await payments(scene).fetch(post(event));
}

const webhook = {
  verify: false,
  keepFailed: true,
  keepHeaders: ["x-shop"],
  keepUrl: { path: true, query: ["v"] },
} as const;
const keepsFailed = () => ({ webhook });

const ways: Record<string, Way> = {
  broker: {
    request: "none",
    route: ({ source }) => ({
      source: ({ identity }: { readonly identity: unknown }) => ({ ...source, format: identity }),
    }),
    async bring({ consumer, broker }) {
      const [item] = oneEvent.read({ body: Buffer.from(JSON.stringify(event)), headers: [] });
      assert.ok(item?.kind === "message");
      broker.send([{ ...(item.received as Message), payload: JSON.stringify(event) }]);
      const service = await consumer.start(quietly);
      await until(() => broker.left() === 0);
      await service.stop();
    },
  },
  file: { request: "none", bring: (scene) => readFile(scene) },
  "file, and then a retry from quarantine": {
    request: "none",
    async bring(scene) {
      scene.first(() => quarantine("Not yet."));
      await readFile(scene);
      await retryQuarantined(scene);
    },
  },
  webhook: { request: "the original", bring: (scene) => payments(scene).fetch(post(event)) },
  "webhook with lanes and shared transactions": {
    request: "the original",
    route: () => ({ webhook, lanes: 2, transactions: "shared" }),
    bring: (scene) => payments(scene).fetch(post(event)),
  },
  "list of events": {
    request: "the original",
    route: () => ({ webhook, format: listOfEvents }),
    bring: (scene) => payments(scene).fetch(post([event, { ...event, id: "other", account: "bob" }])),
  },
  "stored webhook, by runDue": {
    request: "the original",
    route: keepsFailed,
    bring: (scene) => storeWebhook(scene).then(() => runDue(scene)),
  },
  "stored webhook, by the run of a file": {
    request: "the original",
    route: keepsFailed,
    async bring(scene) {
      await storeWebhook(scene);
      writeFileSync(`${scene.file}.empty`, "");
      await readFile(scene, `${scene.file}.empty`);
    },
  },
  "webhook, and then a retry from quarantine": {
    request: "the original",
    async bring(scene) {
      scene.first(() => quarantine("Not yet."));
      await payments(scene).fetch(post(event));
      await retryQuarantined(scene);
    },
  },
  process: { request: "none", bring: (scene) => payments(scene).process(given).catch(resultOf) },
  processBatch: { request: "none", bring: (scene) => payments(scene).processBatch([given]).catch(resultsOf) },
  "accept and runDue": {
    request: "none",
    route: () => ({}),
    bring: (scene) =>
      payments(scene)
        .accept(given)
        .then(() => runDue(scene)),
  },
  "accept and runDue, if the route has a webhook": {
    request: "none",
    bring: (scene) =>
      payments(scene)
        .accept(given)
        .then(() => runDue(scene)),
  },
  Lambda: {
    request: "none",
    bring(scene) {
      const record = { messageId: "m", body: JSON.stringify(event), attributes: {}, messageAttributes: {} };
      const Records = [{ ...record, eventSourceARN: "arn:aws:sqs:eu-central-1:1:payments" }];
      return sqsLambda(payments(scene), { reportBatchItemFailures: true })(
        { Records },
        { getRemainingTimeInMillis: () => 600_000 },
      );
    },
  },
  "test kit": {
    request: "none",
    bring: async ({ kit, consumer }) =>
      kit.deliver((await kit.use(consumer)).route("payments"), { id: "e1", json: event }),
  },
  certification: {
    request: "none",
    async bring({ kit, consumer }) {
      const here = routeHere({ consumer, route: "payments", prepare: undefined });
      const lists = [samplesFrom([{ payload: event }], here.partsIn)];
      await here.deliver({ url: kit.url, lists }).finally(here.leave);
    },
  },
  "dry run": {
    request: "none",
    async bring(scene) {
      const { answer, statements, effects } = await payments(scene).dryRun(given);
      return { isCommitted: answer.kind === "done" && statements.length > 0, effects: effects.length };
    },
  },
  replay: {
    request: "none",
    dropsEffects: true,
    async bring({ consumer, file: from }) {
      const of = `${consumer.name}-before`;
      const policy = { kind: "rebuild", of, consumer: consumer.name, effects: "drop" } as const;
      const source = (route: object) => replayFile({ ...route, from } as never);
      await replay({ consumer, route: "payments", policy, source, by: "ann", why: "new" }).finished;
    },
  },
};

function describeRequest({ request }: Context): string {
  if (request === undefined) return "none";
  if (request.headers.get("x-shop") === null) return "one without its headers";
  return `${request.method} ${request.url}` === "POST http://shop.example/hook?v=1"
    ? "the original"
    : "other";
}

for (const [name, way] of Object.entries(ways))
  test(`a handler gets the same, and its result means the same, by this way in: ${name}`, async (t) => {
    const prepare = (db: pg.Pool) => db.query("create table booking (entry text)");
    const kit = await createTestKit({ url: await testUrl(), prepare });
    onTestEnd(t, kit.close);
    const directory = mkdtempSync(join(tmpdir(), "inbox-ways-"));
    onTestEnd(t, () => rmSync(directory, { recursive: true }));
    const file = join(directory, "events.ndjson");
    writeFileSync(file, `${JSON.stringify(event)}\n`);
    const count = async (text: string, value: string) => (await kit.pool.query(text, [value])).rowCount;

    for (const [at, [deed, [isCommitted, act]]] of Object.entries(deeds).entries()) {
      const got: object[] = [];
      const mailed: { readonly id: string }[] = [];
      const before: (() => unknown)[] = [];
      const broker = memoryBroker();
      function handler(message: Message, context: Context): unknown {
        const { producer, id, type, key, tenant } = message;
        if (id === "other") return [];
        if (before.length > 0) return before.pop()!();
        // A second call would only repeat the first.
        if (got.length > 0) return quarantine("Once is enough.");
        got.push({ producer, id, type, key, tenant, request: describeRequest(context) });
        return act(deed, context);
      }
      const declared = way.route?.(broker) ?? { webhook };
      const consumer = defineConsumer({
        name: `shop-${at}`,
        pool: (url) => new pg.Pool({ connectionString: url }),
        logger: keepLog().logger,
        retry: { delayMs: 1, maxDelayMs: 1 },
        routes: { payments: { format: oneEvent, ...declared, handler } },
        destinations: { mail: (effect) => (mailed.push(effect), sent()) },
      }).with({ url: kit.url });
      const first = (result: () => unknown): void => void before.push(result);
      const brought = await way.bring({ consumer, kit, file, broker, first }).finally(consumer.close);
      const done =
        name === "dry run"
          ? brought
          : {
              isCommitted: (await count("select from booking where entry = $1", deed)) === 1,
              effects: [...mailed, ...(await kit.effects())].filter(({ id }) => id === deed).length,
            };
      const parts = { producer: "shop", id: "e1", type: "paid", key: "alice", tenant: "acme" };
      assert.deepEqual(got, [{ ...parts, request: way.request }], deed);
      const effects = deed === "requests an effect" && !way.dropsEffects ? 1 : 0;
      assert.deepEqual(done, { isCommitted, effects }, deed);
    }
  });
