// A service with one client. It runs programs as messages, while a page uses the same client.
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode, ignore } from "../../../src/errors.ts";
import type { Consumer, ConsumerDefinition, MessageHandler } from "../../../src/index.ts";
import { errorToStore } from "../../../src/message/error-text.ts";
import { within } from "../../../src/util/within.ts";
import { openClient, poolSize, type Client, type ClientName } from "./clients.ts";
import type { Database } from "./database.ts";
import { interpret, Planned, shortLimitMs, type Trace } from "./interpret.ts";
import { judge, type Finding } from "./judge.ts";
import type { Library } from "./library.ts";
import { has, ways, type Program } from "./program.ts";
import { resultOf, resultsOf } from "../../support/failed-call.ts";

export interface Setting {
  readonly clientName: ClientName;
  readonly library: Library;
  readonly database: Database;
  /** After this time, work counts as hanging. */
  readonly patienceMs: number;
}

export interface Result {
  readonly program: Program;
  readonly isApplied: boolean;
  readonly findings: Finding[];
  /** Why the message failed, if its program did not ask for that. */
  readonly refusal?: string | undefined;
  readonly traces: readonly Trace[];
}

/** The findings that belong to no single program. */
export interface Round {
  readonly results: readonly Result[];
  readonly findings: readonly Finding[];
}

/** Resolves with whether the condition came true in time. */
export async function comesTrue(holds: () => boolean | Promise<boolean>, ms: number): Promise<boolean> {
  for (const end = performance.now() + ms; !(await holds()); await sleep(3))
    if (performance.now() > end) return false;
  return true;
}

/** Returns a step that ends the connection in which `query` runs. */
export const killing =
  (database: Database, query: (text: string) => PromiseLike<unknown>, id: string) => async () => {
    await query(`set local application_name = 'kill ${id}'`);
    await database.endSessions(`kill ${id}`);
  };

export const isSlow = (program: Program): boolean => has(program, "slow", "slowQuery");

const failsByPlan = ({ error, calls }: Trace): boolean =>
  error instanceof Planned ||
  calls.some((call) => call.error === error && ["duplicate", "missing", "halfway"].includes(call.kind));

let count = 0;

export class Service {
  readonly client: Client;
  readonly #setting: Setting;
  readonly #consumer: Consumer;
  readonly #messages = new Map<
    string,
    { readonly program: Program; readonly traces: Trace[]; readonly decided: Promise<void> }
  >();
  /** The last error of each message. */
  readonly #errors = new Map<string, unknown>();

  static async open(setting: Setting, joins: boolean): Promise<Service> {
    const { clientName, database, library } = setting;
    const client = await openClient(clientName, {
      url: database.urlFor("service"),
      joins: joins ? library : undefined,
    });
    return new Service(setting, client);
  }

  private constructor(setting: Setting, client: Client) {
    this.#setting = setting;
    this.client = client;
    const { defineConsumer, formats, sent } = setting.library;
    const routes = ways.flatMap((way) =>
      [false, true].map((slow) => [
        `${way}-${slow}`,
        {
          handler: this.#handler,
          handlerTimeoutMs: slow ? shortLimitMs : setting.patienceMs,
          ...(way === "shared" && { transactions: "shared", lanes: 1 }),
          ...(way === "webhook" && {
            format: formats.json({ producer: "shop", idPath: "/id" }),
            webhook: { keepFailed: false, verify: false },
          }),
        },
      ]),
    );
    this.#consumer = (defineConsumer as (definition: ConsumerDefinition) => Consumer)({
      name: "programs",
      logger: process.env["VERBOSE"] ? console : { debug: ignore, info: ignore, warn: ignore, error: ignore },
      ...client.options,
      routes: Object.fromEntries(routes) as ConsumerDefinition["routes"],
      destinations: { mail: { deliver: () => sent() } },
    } as ConsumerDefinition);
  }

  readonly #handler: MessageHandler = async ({ id }, { db, tx, outbox, signal }) => {
    const { program, traces, decided } = this.#messages.get(id)!;
    const { library, database } = this.#setting;
    const { client } = this;
    const query = (text: string) => tx.query(text);
    const trace = interpret(program, `${id}.${traces.length}`, {
      client,
      db: program.mode === "global" ? client.global : (db as object),
      global: () => client.global,
      query,
      send: (effect) => outbox.send({ destination: "mail", id: effect, json: {} }),
      afterCommit: library.afterCommit,
      timeOut: async () => {
        if (!signal.aborted) await within(once(signal, "abort"), 2 * shortLimitMs);
        await sleep(30);
      },
      kill: killing(database, query, id),
      decided,
    });
    traces.push(trace);
    await trace.ended;
    return program.ignores ? library.ignored("The program ignores its message.") : undefined;
  };

  /** Runs programs at the same time. They must have the same way, and all or none must be slow. */
  async play(programs: readonly Program[]): Promise<Round> {
    const { database, patienceMs } = this.#setting;
    const ids = programs.map(() => `m${++count}`);
    let decide: () => void = ignore;
    const decided = new Promise<void>((resolve) => (decide = resolve));
    const messages = programs.map((program) => ({ program, traces: [] as Trace[], decided }));
    ids.forEach((id, at) => this.#messages.set(id, messages[at]!));
    const findings: Finding[] = [];
    const kills = programs.some((program) => has(program, "kill"));
    let acknowledged: readonly boolean[] | undefined;
    const page = this.#page(() => acknowledged !== undefined);
    const delivered = this.#deliver(programs[0]!, ids).then((answers) => (acknowledged = answers));
    if (!(await within(Promise.all([delivered, page.ended]), 4 * patienceMs)))
      findings.push({ kind: "round-hangs" });
    decide();
    await comesTrue(() => messages.every(({ traces }) => traces.every(({ open }) => open === 0)), patienceMs);
    if (!(await comesTrue(async () => (await database.openTransactions("service")) === 0, patienceMs)))
      findings.push({ kind: "transaction-left-open" });
    else if (kills && !(await this.isPoolWhole())) findings.push({ kind: "pool-not-whole" });

    const { rows: ofPage } = await database.storedOf(page.id);
    if (page.written.some((name) => !ofPage.has(name))) findings.push({ kind: "page-write-lost" });
    if (page.errors.length > 0 && !kills)
      findings.push({ kind: `page-fails: ${errorToStore(page.errors[0])}` });
    const results: Result[] = [];
    for (const [at, id] of ids.entries()) {
      const { program, traces } = messages[at]!;
      const stored = await database.storedOf(id);
      const isApplied = stored.claim !== undefined;
      const last = traces.at(-1);
      const own = judge(traces, isApplied, stored);
      if (acknowledged?.[at] && !isApplied && !program.ignores)
        own.push({ kind: "acknowledged-without-commit" });
      if (isApplied && (last?.ok !== true || program.ignores)) own.push({ kind: "applied-despite-failure" });
      if ([...ofPage.values()].includes(stored.claim!)) own.push({ kind: "page-write-in-message" });
      const isPlanned =
        program.ignores || isSlow(program) || kills || (last?.ok === false && failsByPlan(last));
      const refusal = isApplied || isPlanned ? undefined : errorToStore(this.#errors.get(id));
      results.push({ program, isApplied, findings: own, refusal, traces });
      this.#messages.delete(id);
      this.#errors.delete(id);
    }
    return { results, findings };
  }

  /** Resolves with whether each message was reported as applied. */
  async #deliver(first: Program, ids: readonly string[]): Promise<readonly boolean[]> {
    const route = this.#consumer.route(`${first.way}-${isSlow(first)}`);
    if (first.way === "webhook")
      return Promise.all(
        ids.map(async (id) => {
          const init = {
            method: "POST",
            body: JSON.stringify({ id }),
            headers: { "content-type": "application/json" },
          };
          const response = await route.fetch(new Request("http://shop.test/webhook", init));
          // A call reports an ignored message as applied too.
          const isDone = response.ok || ((await response.json()) as { code: string }).code === "ignored";
          if (!isDone) this.#errors.set(id, await this.#setting.database.errorOf(id));
          return isDone;
        }),
      );
    const messages = ids.map((id) => ({ producer: "shop", id, json: {} }));
    const answers = await (first.way === "shared"
      ? route.processBatch(messages).catch(resultsOf)
      : Promise.all(messages.map((message) => route.process(message).catch(resultOf))));
    answers.forEach(({ error, outcome }, at) => this.#errors.set(ids[at]!, error ?? outcome));
    return answers.map(({ outcome }) => outcome === "applied");
  }

  /** Writes through the global client, outside any handler, until `isOver`. */
  #page(isOver: () => boolean) {
    const { client } = this;
    const id = `p${++count}`;
    const written: string[] = [];
    const errors: unknown[] = [];
    async function browse(): Promise<void> {
      for (let turn = 0; turn < 4 && !isOver(); turn++) {
        const name = `${id}.${turn}`;
        try {
          if (turn % 2 === 0) await client.write(client.forPage?.() ?? client.global, name);
          else await client.own(async (db) => void (await client.write(db, name)));
          written.push(name);
        } catch (error) {
          errors.push(error);
        }
        await sleep(3);
      }
    }
    return { id, written, errors, ended: browse() };
  }

  /** Whether the client can hold as many transactions as its pool has connections, but one. A lane may keep that one. */
  async isPoolWhole(): Promise<boolean> {
    const { client } = this;
    const { patienceMs } = this.#setting;
    const wanted = poolSize - 1;
    let begun = 0;
    const hold = async (): Promise<unknown> =>
      client.own(async (db) => {
        await client.read(db, "taken");
        begun++;
        if (!(await comesTrue(() => begun >= wanted, patienceMs))) throw new Error("The pool is short.");
      });
    // If a connection is killed during a statement, postgres.js 3.4 gives that error to its next user too, also without the inbox.
    const holdAnyway = () =>
      hold().catch((error: Error) => (hasCode(error, "57P01") ? hold() : Promise.reject(error)));
    const held = Promise.allSettled(Array.from({ length: wanted }, holdAnyway));
    return (await within(held, 2 * patienceMs)) && (await held).every(({ status }) => status === "fulfilled");
  }

  /** Also ends a service whose pool is damaged. */
  async close(): Promise<void> {
    await within(this.#consumer.close().catch(ignore), 1_000);
    await within(this.client.close().catch(ignore), 1_000);
    await this.#setting.database.endSessions("service");
  }
}
