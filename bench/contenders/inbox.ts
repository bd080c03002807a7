import { setTimeout as sleep } from "node:timers/promises";
import type { Pool } from "pg";
import {
  batch,
  createInbox,
  idempotent,
  migrate,
  offsets,
  postgres,
  sql,
  versions,
  type Handler,
  type Message,
  type MessageHandler,
  type Store,
  type Protection,
} from "../../src/index.ts";
import { benchPool, freshSchema, accountIn, total } from "../setup.ts";
import { arrivals, untilStart, type Arrival } from "./arrivals.ts";
import type { Contender, Measured, RunOptions } from "./contender.ts";
import { asLog, memorySource, type MemorySource } from "./memory-source.ts";

interface Setup {
  readonly handler: Handler;
  readonly keyed?: boolean;
  /** Whether the handler adds to balances, so that the effects can be counted. */
  readonly adds?: boolean;
  /** Measures the second delivery of every message instead of the first. */
  readonly again?: boolean;
  readonly store?: (store: Store) => Store;
  readonly protect?: () => Protection;
  readonly source?: (source: MemorySource) => MemorySource;
}

const accountOf = (message: Message): number => accountIn(message.text() ?? "");

export const credit = (message: Message) =>
  sql`update account set balance = balance + ${1} where id = ${accountOf(message)}`;

export const creditAll = batch((messages) => {
  const deltas = new Map<number, number>();
  for (const message of messages) deltas.set(accountOf(message), (deltas.get(accountOf(message)) ?? 0) + 1);
  return sql`update account set balance = balance + d.delta
               from unnest(${[...deltas.keys()]}::int[], ${[...deltas.values()]}::bigint[]) as d (id, delta)
              where account.id = d.id`;
});

/** `credit`, and an effect of the same size for somebody else. */
const creditAndTell: Handler = (message, { outbox }) => {
  outbox.send({ destination: "there", key: message.key, payload: message.bytes });
  return credit(message);
};

export const creditByTx: Handler = async (message, { tx }) => {
  await tx.query("update account set balance = balance + $1 where id = $2", [1, accountOf(message)]);
};

/** The same lanes without the claim: what the inbox itself costs. */
const withoutClaim = (store: Store): Store => ({
  ...store,
  async begin(name, options) {
    const tx = await store.begin(name, options);
    return { ...tx, hasKeys: () => true, claim: () => Promise.resolve({ notNew: [], keysParked: false }) };
  },
});

/** What asking for effects costs a handler that returns its statements. */
export const askingContenders: readonly Contender[] = [
  { name: "statements", run: (options) => measure({ handler: credit }, options) },
  {
    name: "statements and effects",
    run: (options) => measure({ handler: creditAndTell }, options),
  },
];

const contender = (name: string, setup: Setup): Contender => ({
  name,
  run: (options) => measure(setup, options),
});

export const inboxContenders: readonly Contender[] = [
  contender("tx", { handler: creditByTx }),
  contender("statements", { handler: credit }),
  contender("statements without claim", { handler: credit, store: withoutClaim }),
  contender("set", { handler: creditAll }),
  contender("unkeyed", { handler: creditByTx, keyed: false }),
  contender("claim only", { handler: () => [], adds: false }),
  contender("duplicates", { handler: () => [], adds: false, again: true }),
];

/** The same work with each protection. */
export const protectionContenders: readonly Contender[] = [
  contender("ids", { handler: credit }),
  contender("versions", { handler: credit, protect: countedVersions }),
  contender("offsets", { handler: credit, protect: () => offsets(), source: asLog }),
  contender("idempotent", { handler: credit, protect: idempotent }),
];

function countedVersions(): Protection {
  let latest = 0;
  return versions({ entity: ({ key }) => key, version: () => ++latest });
}

async function measure(setup: Setup, options: RunOptions): Promise<Measured> {
  const { url, accounts, maxBatch, handlerMs = 0 } = options;
  const { schema, drop } = await freshSchema(url, accounts);
  const inboxSchema = options.inboxSchema ?? schema;
  const pool = benchPool(url, schema, 10, true);
  if (options.inboxSchema === undefined) await migrate(pool, { schema });
  const store = (setup.store ?? ((own: Store) => own))(postgres(pool, { schema: inboxSchema }));
  const inbox = createInbox({
    store,
    consumer: "accounting",
    maxBatch,
    protect: setup.protect?.(),
  });
  const handler = handlerMs > 0 ? slow(setup.handler as MessageHandler, handlerMs) : setup.handler;

  let effects = 0;
  const once = async (from: AsyncIterable<Arrival> | Iterable<Arrival>): Promise<Measured> => {
    const memory = memorySource(from, setup.keyed ?? true);
    const source = setup.source?.(memory) ?? memory;
    const { outcomes, durationMs } = await inbox.run(source, handler).finished;
    effects += outcomes.applied;
    return { messages: outcomes.applied + outcomes.duplicate, ms: durationMs, latencies: source.latencies };
  };
  const bytesBefore = await inboxBytes(pool);
  const delivered: Arrival[] = [];
  await untilStart(options);
  const first = arrivals(options, maxBatch ?? 500);
  let measured = await once(setup.again ? remembered(first, delivered) : first);
  if (setup.again) {
    const again = await once(redelivered(delivered));
    if (again.messages !== measured.messages) throw new Error("a duplicate was lost");
    measured = again;
  }
  if (setup.adds !== false) {
    const found = await total(pool);
    if (found !== effects) throw new Error(`${found} effects for ${effects} messages`);
  }
  const bytes = (await inboxBytes(pool)) - bytesBefore;
  await pool.end();
  await drop();
  return { ...measured, bytes };
}

async function inboxBytes(pool: Pool): Promise<number> {
  const { rows } = await pool.query<{ bytes: string }>(
    `select sum(pg_total_relation_size(oid)) as bytes from pg_class
      where relnamespace = current_schema()::regnamespace and relkind = 'r' and relname <> 'account'`,
  );
  return Number(rows[0]?.bytes);
}

const slow =
  (handler: MessageHandler, ms: number): MessageHandler =>
  async (message, context) => {
    await sleep(ms);
    return handler(message, context);
  };

async function* remembered(from: AsyncIterable<Arrival>, into: Arrival[]): AsyncGenerator<Arrival> {
  for await (const arrival of from) {
    into.push(arrival);
    yield arrival;
  }
}

function* redelivered(earlier: readonly Arrival[]): Generator<Arrival> {
  for (const { payments } of earlier) yield { at: performance.now(), payments };
}
