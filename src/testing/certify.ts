import { cases, type CaseId, type CaseKind } from "./cases.ts";
import { differencesBetween, type Difference } from "./differences.ts";
import { HandlerFailed } from "./play.ts";
import { Stage, type StageParts } from "./stage.ts";

/** What is wrong with a handler, in sentences for people. */
export interface Problem {
  readonly problem: string;
  readonly fix: string;
  /** What the handler answered, if it failed. */
  readonly because?: string | undefined;
  /** How the tables differ from what they hold if each message comes once. */
  readonly differences: readonly Difference[];
  /** What to add to the option `ignore` if nothing is wrong. */
  readonly ignore: readonly string[];
}

/** A case that can be run on its own. */
export interface CertifiedCase {
  readonly id: CaseId;
  /** What must hold, as the name of a test. */
  readonly name: string;
  /** Resolves with `undefined` if it holds. Rejects if the handler cannot be judged. */
  check(): Promise<Problem | undefined>;
}

export interface Certification {
  /** They share a prepared database, which is made before the first and dropped after the last. */
  readonly cases: readonly CertifiedCase[];
  /** Drops the database if not all cases will run. Twice is harmless. */
  close(): Promise<void>;
}

export function certify(parts: StageParts): Certification {
  const all = [
    ...Object.entries(cases).map(([id, { name }]) => ({ id: id as CaseId, name })),
    { id: "outside", name: "nothing happens outside the transaction" } as const,
  ];
  const left = new Set<CaseId>(all.map(({ id }) => id));
  let opened: Promise<Stage> | undefined;
  let last: Promise<unknown> = Promise.resolve();

  async function close(): Promise<void> {
    const closing = opened;
    opened = undefined;
    parts.consumer.kill();
    // What failed to open is closed already.
    await closing?.then(
      (stage) => stage.close(),
      () => undefined,
    );
  }

  async function judge(id: CaseId): Promise<Problem | undefined> {
    try {
      const stage = await (opened ??= Stage.open(parts));
      return await (id === "outside" ? judgeCalls(stage, parts.ignore) : judgeTables(stage, id, cases[id]));
    } finally {
      left.delete(id);
      if (left.size === 0) await close();
    }
  }

  function check(id: CaseId): Promise<Problem | undefined> {
    // One after another, also if a runner starts them together: they share the network.
    const answer = last.then(() => judge(id));
    last = answer.catch(() => undefined);
    return answer;
  }

  return { close, cases: all.map(({ id, name }) => ({ id, name, check: () => check(id) })) };
}

async function judgeTables(stage: Stage, id: CaseId, kind: CaseKind): Promise<Problem | undefined> {
  const { problem, fix } = kind;
  const expected = await stage.reference();
  const unsteady = await stage.unsteady();
  const found = (differences: readonly Difference[]): Problem | undefined =>
    differences.length === 0
      ? undefined
      : { problem, fix, differences, ignore: differences.flatMap(({ where }) => where) };
  if (id === "same-result") return found(unsteady);
  // Only the first case complains about these.
  const except = new Set(unsteady.flatMap(({ where }) => where));
  try {
    const played = await stage.play(kind.play);
    const differences = differencesBetween(expected.tables, played.tables, except);
    if (id !== "at-once" || differences.length === 0) return found(differences);
    // The order may be the reason, which is another case. So compare with the same order, one by one.
    const { tables } = await stage.play((play) => {
      const rank = (message: { readonly id: string }): number => played.applied.indexOf(message.id);
      return play.deliver([play.messages.toSorted((a, b) => rank(a) - rank(b))]);
    });
    return found(differencesBetween(tables, played.tables, except));
  } catch (error) {
    if (!(error instanceof HandlerFailed)) throw error;
    return { problem, fix, because: error.message, differences: [], ignore: [] };
  }
}

async function judgeCalls(stage: Stage, ignore: ReadonlySet<string>): Promise<Problem | undefined> {
  const calls = (await stage.reference()).outside.filter(({ address }) => !ignore.has(address));
  if (calls.length === 0) return undefined;
  const what = [...new Set(calls.map((call) => call.what))].slice(0, 3).join(", ");
  return {
    problem: `The handler uses ${what}, and this happens again whenever the message is tried again.`,
    fix: "Ask for it with outbox.send(…), which sends after the commit. To write to the same database, use what the handler receives, such as tx.",
    differences: [],
    ignore: [...new Set(calls.map(({ address }) => address))],
  };
}
