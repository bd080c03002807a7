import { seededRandom } from "../../../examples/demo/random.ts";
import { modes, type Kind, type Mode, type Program, type Step, type Via, type Way } from "./program.ts";

type Weights<Key extends string> = Partial<Record<Key, number>>;

const calls: Weights<Kind> = {
  ...{ write: 22, raw: 6, relation: 8, persist: 4, batch: 4, read: 7 },
  ...{ send: 7, afterCommit: 5, wait: 8 },
};
const faults: Weights<Kind> = {
  ...{ throw: 6, duplicate: 5, missing: 4, halfway: 3 },
  ...{ slow: 0.8, slowQuery: 0.3, kill: 0.7 },
};
const groups: Weights<Kind> = {
  transaction: 12,
  manual: 3,
  sequence: 3,
  all: 8,
  allSettled: 4,
  try: 2,
  float: 2,
};

const usesClient = /^(?:write|raw|relation|persist|read|batch|duplicate|missing|halfway|slowQuery)$/;
const isTransaction = (kind: Kind): boolean => kind === "transaction" || kind === "manual";

/** Where a step stands. */
interface Place {
  readonly depth: number;
  readonly isCaught?: boolean | undefined;
  /** Whether a transaction around it would recover from an SQL error. */
  readonly recovers?: boolean | undefined;
  readonly inTransaction?: boolean | undefined;
  readonly inManual?: boolean | undefined;
}

/** Whether a client has a step. `onGlobal`: whether the step calls the global client, and not a transaction object. */
export type Can = (kind: Kind, onGlobal: boolean) => boolean;

/** Whether a client has all steps of a program. */
export function isPossible({ mode, body }: Program, can: Can): boolean {
  const fits = (steps: readonly Step[], inTransaction: boolean): boolean =>
    steps.every(
      ({ kind, via, body: inner = [] }) =>
        can(kind, isOnGlobal(mode, via, inTransaction)) && fits(inner, inTransaction || isTransaction(kind)),
    );
  return fits(body, false);
}

const isOnGlobal = (mode: Mode, via: Via | undefined, inTransaction = false): boolean =>
  via === "global" || (mode === "global" && !inTransaction);

/** Makes the program of a seed. The seed does not fix the timing of its tasks. */
export function generate(seed: number, can: Can): Program {
  const random = seededRandom(Math.imul(seed, 2_654_435_761));
  const mode = random.pick(modes);

  function pick<Key extends string>(weights: Weights<Key>): Key {
    const entries = Object.entries(weights) as [Key, number][];
    let left = random.next() * entries.reduce((sum, [, weight]) => sum + weight, 0);
    return entries.find(([, weight]) => (left -= weight) < 0)![0];
  }

  const list = (place: Place, least: number): Step[] =>
    Array.from({ length: least + Math.floor(random.next() * 2.4) }, () => step(place));

  const wait = (): Step => ({ kind: "wait", ms: random.pick([0, 0, 2, 2, 5, 10, 20, 30]) });

  function viaOf(kind: Kind, { inTransaction, inManual }: Place): Via | undefined {
    if (!usesClient.test(kind) && !isTransaction(kind)) return undefined;
    // Without the inbox too, a transaction without a callback is only reached through its object.
    if (inManual) return "own";
    const tx = kind === "raw" ? 2 : 0;
    if (mode === "db") return pick({ own: 2, tx });
    if (mode === "global") return inTransaction ? pick({ own: 2, global: 1 }) : "global";
    return pick({ own: 2, global: 2, tx });
  }

  const inside = (kind: Kind, place: Place): Place => ({
    ...place,
    depth: place.depth + 1,
    inTransaction: place.inTransaction || isTransaction(kind),
    inManual: place.inManual || kind === "manual",
  });

  function step(place: Place): Step {
    const { depth, isCaught, recovers } = place;
    // Most programs should commit, so faults are rare unless a transaction and a catch are around them.
    const family = pick({
      calls: 6,
      faults: recovers ? 3.5 : isCaught ? 1.5 : 0.4,
      groups: [14, 5, 1.5, 0][depth]!,
    });
    const kind = pick({ calls, groups, faults: recovers ? faults : { ...faults, duplicate: 1.5 } }[family]);
    const via = viaOf(kind, place);
    if (!can(kind, isOnGlobal(mode, via, place.inTransaction))) return step(place);
    if (family !== "groups") return kind === "wait" ? wait() : { kind, via };
    const getsCatch = random.chance(isTransaction(kind) ? 0.65 : kind === "all" ? 0.25 : 0);
    const inner = {
      ...inside(kind, place),
      isCaught: isCaught || getsCatch || ["try", "allSettled", "float"].includes(kind),
      recovers: recovers || (isTransaction(kind) && (isCaught || getsCatch)),
    };
    const made = { kind, via, body: list(inner, kind.startsWith("all") || isTransaction(kind) ? 2 : 1) };
    return getsCatch ? { kind: "try", body: [made] } : made;
  }

  const mayWait = (): Step[] => (random.chance(0.5) ? [wait()] : []);

  /** A service function: it may begin late, may have a transaction, and may fail at its end. */
  function task(wrapper: Kind): Step {
    const kind = pick({ transaction: 5, manual: 1, sequence: 3 });
    const via = viaOf(kind, { depth: 1 });
    if (!can(kind, isOnGlobal(mode, via))) return task(wrapper);
    const inner = inside(kind, { depth: 1 });
    const fault = pick({ throw: 3, missing: 1, duplicate: isTransaction(kind) ? 2 : 0.2 });
    const end = random.chance(wrapper === "float" ? 0.2 : 0.5)
      ? [{ kind: fault, via: viaOf(fault, inner) }]
      : [];
    const work = { kind, via, body: [...list(inner, 1).slice(0, 2), ...mayWait(), ...end] };
    return { kind: wrapper, body: [...mayWait(), work] };
  }

  const sideBySide = (): Step[] => {
    const tasks = Array.from({ length: random.chance(0.8) ? 2 : 3 }, () =>
      task(pick({ try: 3, sequence: 1 })),
    );
    return [{ kind: "all", body: tasks }];
  };
  /** An event's listener, which the handler does not await. */
  const listener = (): Step[] => [task("float"), ...list({ depth: 3 }, 1)];
  const free = (): Step[] => list({ depth: 0 }, 1);

  /** A service that was never joined. It may begin more transactions than the pool has connections. */
  function unjoined(): Step[] {
    const write: Step = { kind: "write" };
    const body = Array<Step>(random.pick([2, 3, 6, 12])).fill({ kind: "outside", body: [write] });
    const all: Step = { kind: "all", body };
    return [random.chance(0.3) ? { kind: "try", body: [all] } : all];
  }

  /** A timer that reads, or writes a log through a second client, after a rollback. Each of its steps runs, even if another fails. */
  function timer(): Step[] {
    const steps: Step[] = can("note", true)
      ? Array<Step>(4).fill({ kind: "note" })
      : [{ kind: "read", via: "global" }];
    for (const kind of ["write", "raw", "batch"] as const)
      if (can(kind, true) && random.chance(0.5)) steps.push({ kind, via: "global" });
    if (random.chance(0.3)) steps.push({ kind: "transaction", via: "global", body: [{ kind: "write" }] });
    const start: Step = { kind: "timer", body: steps.map((call) => ({ kind: "try", body: [call] })) };
    if (can("note", true)) return [start, { kind: random.pick(["throw", "throw", "slow"] as const) }];
    const undone: Step = {
      kind: "transaction",
      via: "global",
      body: [{ kind: "write" }, start, { kind: "throw" }],
    };
    return [
      { kind: "try", body: [undone] },
      { kind: "write", via: "global" },
    ];
  }

  const way = pick<Way>({ process: 2, webhook: 1, shared: 1 });
  const late = mode === "db" ? "unjoined" : "timer";
  const hasLate = can(mode === "db" ? "outside" : "timer", true);
  const form = pick({ sideBySide: 4, listener: 1.5, free: 4.5, late: hasLate ? 0.7 : 0 });
  const body = { sideBySide, listener, free, unjoined, timer }[form === "late" ? late : form]();
  return { mode, way, body, ignores: random.chance(0.05) };
}
