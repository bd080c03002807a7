// Runs programs on one client, says whose fault each finding is, and shrinks those that are ours.
import { ignore } from "../../../src/errors.ts";
import { errorToStore } from "../../../src/message/error-text.ts";
import { within } from "../../../src/util/within.ts";
import { openClient, type Client } from "./clients.ts";
import { isPossible, type Can } from "./generate.ts";
import { interpret, Planned, type Trace } from "./interpret.ts";
import { droppedFlush, judge, type Finding } from "./judge.ts";
import { has, show, simpler, type Program } from "./program.ts";
import { comesTrue, isSlow, killing, Service, type Result, type Round, type Setting } from "./service.ts";

export interface Verdict {
  readonly program: string;
  readonly isApplied: boolean;
  /** What is wrong, although the client gets the program right in its own transaction. */
  readonly faults: readonly string[];
  /** What is wrong without the inbox too, or is a documented limit. */
  readonly excused: readonly string[];
  readonly refusal?: string | undefined;
  /** The smallest program that was found to have the first fault. */
  readonly shrunk?: string | undefined;
}

/** The errors that tell the user what to change, or name an SQL error that the program has caught. */
const advice = /Await (?:every|each|the)|Use a savepoint|\(23505\); which caused/;

const timedOut = /The handler took longer/;

const shrinkMs = 5_000;
const programsAtOnce = 3;

let count = 0;

export class Survey implements AsyncDisposable {
  /** How many more faults are shrunk. */
  shrinks = 3;
  readonly #setting: Setting;
  readonly #escaped: Finding[] = [];
  #service: { readonly open: Service; readonly joins: boolean } | undefined;
  #plain: Client | undefined;

  readonly #onEscape = (error: unknown): void =>
    void this.#escaped.push({ kind: `process-ends: ${errorToStore(error)}` });

  constructor(setting: Setting) {
    this.#setting = setting;
    process.on("unhandledRejection", this.#onEscape).on("uncaughtException", this.#onEscape);
  }

  /** Resolves with the function that says which steps the client has. */
  async abilities(): Promise<Can> {
    const client = await this.#plainClient();
    return (kind, onGlobal) =>
      !(/^(?:relation|persist|batch|halfway|manual|note)$/.test(kind) && !(kind in client)) &&
      !client.lacks?.(kind, onGlobal);
  }

  /** Resolves with a verdict for each program, in their order. */
  async run(programs: readonly Program[]): Promise<Verdict[]> {
    const verdicts = new Map<Program, Verdict>();
    const groups = Map.groupBy(
      programs,
      (program) => `${program.mode === "db"} ${program.way} ${isSlow(program)}`,
    );
    for (const [, group] of [...groups].sort(([a], [b]) => a.localeCompare(b)))
      for (let at = 0; at < group.length; at += programsAtOnce) {
        const { results, findings } = await this.#play(group.slice(at, at + programsAtOnce));
        if (findings.length > 0) (await this.#culpritOf(results, findings[0]!)).findings.push(...findings);
        for (const result of results) verdicts.set(result.program, await this.#verdictOf(result));
      }
    return programs.map((program) => verdicts.get(program)!);
  }

  /** Runs a program without neighbours. */
  async alone(program: Program): Promise<Result> {
    const { results, findings } = await this.#play([program]);
    return { ...results[0]!, findings: [...results[0]!.findings, ...findings] };
  }

  async #play(programs: readonly Program[]): Promise<Round> {
    const joins = programs[0]!.mode !== "db";
    if (this.#service?.joins !== joins) await this.#closeService();
    this.#service ??= { open: await Service.open(this.#setting, joins), joins };
    const round = await this.#service.open.play(programs);
    // Later programs must not suffer from a damaged pool.
    if (round.findings.length > 0) await this.#closeService();
    return { results: round.results, findings: [...round.findings, ...this.#escaped.splice(0)] };
  }

  /** A finding of a round belongs to the program that has it alone too. Failing that, to one that loses its connection. */
  async #culpritOf(results: readonly Result[], { kind }: Finding): Promise<Result> {
    for (const result of results)
      if ((await this.alone(result.program)).findings.some((finding) => finding.kind === kind)) return result;
    return results.find(({ program }) => has(program, "kill")) ?? results[0]!;
  }

  async #verdictOf(result: Result): Promise<Verdict> {
    const { program, isApplied, refusal } = result;
    const { faults, excused } = await this.#blame(result);
    const shrunk =
      faults.length > 0 && this.shrinks-- > 0 ? show(await this.#shrink(program, faults[0]!)) : undefined;
    return { program: show(program), isApplied, faults, excused, refusal, shrunk };
  }

  async #blame({ program, findings, refusal }: Result): Promise<Pick<Verdict, "faults" | "excused">> {
    const faults = new Set<string>();
    const excused = new Set(
      findings.flatMap(({ kind, limit }) => (limit ? [`${kind} (documented: ${limit})`] : [])),
    );
    const open = findings.filter(({ limit }) => limit === undefined);
    const waitedForFlush =
      findings.some(({ limit }) => limit === droppedFlush) && timedOut.test(refusal ?? "");
    const isUnclear = refusal !== undefined && !advice.test(refusal) && !waitedForFlush;
    // These steps mean nothing without the inbox, so nothing excuses them.
    if (has(program, "outside", "timer"))
      return { faults: [...new Set(open.map(({ kind }) => kind))], excused: [...excused] };
    if (open.length > 0 || isUnclear) {
      const own = await this.inOwnTransaction(program);
      for (const { kind } of open)
        if (own.findings.some((finding) => finding.kind === kind))
          excused.add(`${kind} (without the inbox too)`);
        else faults.add(kind);
      if (isUnclear && own.isApplied && own.findings.length === 0) faults.add("unclear-refusal");
    }
    return { faults: [...faults], excused: [...excused] };
  }

  async #shrink(program: Program, fault: string): Promise<Program> {
    const can = await this.abilities();
    const end = performance.now() + shrinkMs;
    search: for (;;) {
      for (const candidate of simpler(program)) {
        if (performance.now() > end) break;
        if (!isPossible(candidate, can)) continue;
        if (!(await this.#blame(await this.alone(candidate))).faults.includes(fault)) continue;
        program = candidate;
        continue search;
      }
      return program;
    }
  }

  /** Runs a program without the inbox, in the client's own transaction. The transaction object stands for the global client. */
  async inOwnTransaction(program: Program): Promise<Pick<Result, "isApplied" | "findings">> {
    const { database, patienceMs } = this.#setting;
    const client = await this.#plainClient();
    const id = `o${++count}`;
    const traces: Trace[] = [];
    let isApplied = false;
    const transaction = client.own(async (db) => {
      const query = (text: string) => client.query(db, text);
      const unused = {
        send: ignore,
        afterCommit: ignore,
        timeOut: () => Promise.resolve(),
        decided: Promise.resolve(),
      };
      const world = {
        client,
        db,
        global: (own: object) => own,
        query,
        kill: killing(database, query, id),
        ...unused,
      };
      traces.push(interpret(program, `${id}.0`, world));
      await traces[0]!.ended;
      if (program.ignores || isSlow(program)) throw new Planned("The handler is rolled back.");
    });
    await within(Promise.resolve(transaction.then(() => (isApplied = true), ignore)), patienceMs);
    await comesTrue(() => traces.every(({ open }) => open === 0), patienceMs);
    const findings = judge(traces, isApplied, { rows: (await database.storedOf(id)).rows });
    if (has(program, "kill") || (await database.openTransactions("plain")) > 0) await this.#closePlain();
    return { isApplied, findings: [...findings, ...this.#escaped.splice(0)] };
  }

  async #plainClient(): Promise<Client> {
    const { clientName, database, library } = this.#setting;
    // Opening Sequelize without `joins` would turn off the namespace that the service uses.
    const joins = clientName === "sequelize" && this.#service?.joins === true ? library : undefined;
    return (this.#plain ??= await openClient(clientName, { url: database.urlFor("plain"), joins }));
  }

  async #closePlain(): Promise<void> {
    if (this.#plain !== undefined) await within(this.#plain.close().catch(ignore), 1_000);
    await this.#setting.database.endSessions("plain");
    this.#plain = undefined;
  }

  async #closeService(): Promise<void> {
    await this.#service?.open.close();
    this.#service = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#closeService();
    await this.#closePlain();
    process.off("unhandledRejection", this.#onEscape).off("uncaughtException", this.#onEscape);
  }
}
