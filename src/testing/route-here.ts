import type * as Pg from "pg";
import { definitionOf, type Consumer as Declared } from "../consumer/define-consumer.ts";
import { routeOf } from "../consumer/bind-route.ts";
import { partsFound } from "../consumer/route-message.ts";
import { openRouteOf } from "../consumer/route.ts";
import { hasCode, ignore, invalidOption } from "../errors.ts";
import type { Handler } from "../inbox/handler.ts";
import { injectionOf } from "../inbox/handlers/injection.ts";
import type { RouteEngine } from "../inbox/engine.ts";
import type { EngineOptions } from "../inbox/options.ts";
import { createEngine } from "../inbox/route-engine.ts";
import { errorToLog } from "../message/error-text.ts";
import type { MessageInput } from "../message/message.ts";
import { createLog } from "../observe/log.ts";
import { postgres } from "../store/postgres.ts";
import { migrate } from "../store/schema/install.ts";
import { importPackage } from "../util/import-package.ts";
import { tuning } from "../util/tuning.ts";
import { within } from "../util/within.ts";
import { notYet, type Answer, type Consumer } from "./consumer.ts";
import { onDatabase, refuseStrayClient } from "./on-database.ts";
import { createOutsideCalls } from "./outside-calls.ts";
import type { PartsIn } from "./samples.ts";

/** A route of a declared consumer, to be certified. */
export interface CertifiedRoute {
  /** Creates the user's tables in the database of a case. */
  readonly prepare: ((db: Pg.Pool, url: string) => unknown) | undefined;
  readonly consumer: Declared;
  readonly route: string;
}

/** A pool on the database of a case, and the options of the route there. */
interface Place {
  readonly pool: unknown;
  readonly options: EngineOptions;
  readonly close: () => Promise<unknown>;
}

/** A handler may take this long, unless its options say less. Nobody wants to wait for a test. */
const mostHandlerMs = 10_000;

/** A route in this process. Each list of messages gets a pool of its own, so that a small pool hides no race. Throws `invalid-option`. */
export function routeHere({
  consumer,
  route,
  prepare,
}: CertifiedRoute): Consumer & { readonly partsIn: PartsIn } {
  const { routes, keepResults } = definitionOf(consumer);
  consumer.route(route);
  const parts = routeOf(route, routes[route]!, { keepResults, log: createLog(silent) });
  const needed = injectionOf(parts.definition.handler);
  if (needed !== undefined)
    throw invalidOption(
      `The handler needs ${needed.name} from NestJS, so it cannot be certified. Test it with the test kit.`,
    );
  // The comparison reads effects from the schema `inbox`, and leaves only that schema out.
  const plain = { schema: "inbox", schemas: undefined, payloadKeys: undefined, onProblem: undefined };
  const certified = consumer.with({ ...plain, logger: silent });
  const calls = createOutsideCalls();
  const watched = calls.watched(parts.bind(parts.definition.handler as Handler));
  // They are kept between deliveries, because new connections take most of the time of a case.
  const places: Place[] = [];

  async function open(url: string): Promise<Place> {
    const spare = await openPool(url);
    const moved = await onDatabase(certified, { url, spare, isCase: true });
    const close = (): Promise<unknown> => Promise.all([moved.close(), within(spare.end(), 2_000)]);
    try {
      if (moved.pool === spare) await spare.query("select");
      const { options } = await openRouteOf(moved.consumer.route(route));
      return { pool: moved.pool, options, close };
    } catch (error) {
      await close();
      throw error;
    }
  }

  function engineOn({ pool, options }: Place, slowed: boolean): RouteEngine {
    const store = postgres(pool);
    return createEngine({
      ...options,
      handler: watched,
      storesWebhooks: false,
      logger: silent,
      // Records of a log come in order, which has nothing to do with the handler.
      protect: options.protect?.kind === "offsets" ? undefined : options.protect,
      // The pool of an ORM leads to the application's own database.
      store: { ...store, lanePool: store.driver },
      lanes: 1,
      // The speed of this machine must not decide which messages share a transaction.
      maxTransactionMs: 60_000,
      handlerTimeoutMs: slowed
        ? mostHandlerMs
        : Math.min(options.handlerTimeoutMs ?? mostHandlerMs, mostHandlerMs),
      retry: { maxAttempts: 1_000, delayMs: 1, maxDelayMs: 1 },
      // Two messages that conflict must meet, wherever they are in the list.
      [tuning]: { slowStart: false, ...options[tuning] },
    });
  }

  return {
    async prepare(url) {
      const pool = await openPool(url);
      try {
        // `prepare` may write through a global client. The look gets its own database, because the function `orm` may create tables.
        const empty = `${new URL(url).pathname.slice(1)}_empty`;
        const { href } = new URL(empty, url);
        await pool.query(`create database ${empty}`);
        await refuseStrayClient(certified, await openPool(href), href).finally(() =>
          pool.query(`drop database ${empty} with (force)`),
        );
        await migrate(pool);
        await prepare?.(pool, url);
      } finally {
        await pool.end();
      }
    },
    async deliver({ url, lists, together = false, slowed = false }) {
      // Each list needs an open connection. Otherwise one list would be done before the next one starts.
      while (places.length < lists.length) places.push(await open(url));
      const applied: string[] = [];
      let answers: readonly (readonly Answer[])[] = [];
      const outside = await calls.during(new URL(url).host, async () => {
        const deliver = together ? inOneTransaction : inTurn;
        answers = await Promise.all(
          lists.map((list, at) => deliver(engineOn(places[at]!, slowed), { list, applied })),
        );
      });
      return { answers, applied, outside };
    },
    leave: async () => void (await Promise.all(places.splice(0).map(({ close }) => close()))),
    kill: ignore,
    partsIn: (message) => partsFound(parts, message),
  };
}

const silent = { debug: ignore, info: ignore, warn: ignore, error: ignore };

async function openPool(url: string): Promise<Pg.Pool> {
  const { default: pg } = await importPackage<{ readonly default: typeof Pg }>("pg");
  const pool = new pg.Pool({ connectionString: url, max: 50 });
  // Connections are cut on purpose.
  pool.on("error", ignore);
  return pool;
}

interface Given {
  readonly list: readonly MessageInput[];
  readonly applied: string[];
}

/**
 * Like a broker that delivers a failed message again later: only messages with its key wait for it. If another process has the message,
 * all others wait.
 */
async function inTurn(engine: RouteEngine, { list, applied }: Given): Promise<readonly Answer[]> {
  const answers: Answer[] = [];
  const held = new Set<string | undefined>();
  let busy = false;
  for (const message of list) {
    if (busy || (message.key !== undefined && held.has(message.key))) {
      answers.push(notYet);
      continue;
    }
    const [answer = notYet] = await inOneTransaction(engine, { list: [message], applied });
    answers.push(answer);
    busy = answer.outcome === "busy" || answer.endless;
    if (answer.settle === "retry") held.add(message.key);
  }
  return answers;
}

async function inOneTransaction(engine: RouteEngine, { list, applied }: Given): Promise<readonly Answer[]> {
  const results = await engine.processBatch(list);
  for (const [at, { outcome }] of results.entries()) if (outcome === "applied") applied.push(list[at]!.id);
  return results.map(({ outcome, settle, error }) => ({
    outcome,
    settle,
    error: error === undefined ? undefined : errorToLog(error),
    endless: hasCode(error, "handler-timeout"),
  }));
}
