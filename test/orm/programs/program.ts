// A handler as data, and its text form. The text is what a failure prints, and what `npm run programs -- --play` reads.

/**
 * Steps that have other steps inside them. `manual` is a transaction without a callback, and `float` is work that nobody awaits. `outside`
 * is a transaction of a global client that is not joined, which the inbox must refuse. A `timer` fires after the message has its outcome.
 */
export const groupKinds = [
  "transaction",
  "manual",
  "outside",
  "sequence",
  "all",
  "allSettled",
  "try",
  "float",
  "timer",
] as const;

export type Kind =
  | (typeof groupKinds)[number]
  | ("write" | "raw" | "relation" | "persist" | "batch" | "read" | "send" | "afterCommit" | "wait" | "note")
  | ("throw" | "duplicate" | "missing" | "halfway" | "slow" | "slowQuery" | "kill");

/** What a step calls. `own` is the innermost transaction object, or else the handler's `db`. */
export type Via = "own" | "global" | "tx";

export interface Step {
  readonly kind: Kind;
  readonly via?: Via | undefined;
  readonly ms?: number | undefined;
  readonly body?: readonly Step[] | undefined;
}

/** Which objects a program uses. With `global`, the global client also takes the place of the handler's `db`. */
export const modes = ["db", "global", "both"] as const;
export type Mode = (typeof modes)[number];

/** How its message reaches the handler. */
export const ways = ["process", "webhook", "shared"] as const;
export type Way = (typeof ways)[number];

export interface Program {
  readonly mode: Mode;
  readonly way: Way;
  readonly body: readonly Step[];
  /** Whether the handler ends with `return ignored(…)`. */
  readonly ignores: boolean;
}

export const stepsOf = ({ body = [] }: Pick<Step, "body">): readonly Step[] =>
  body.flatMap((step) => [step, ...stepsOf(step)]);

export const has = (program: Program, ...kinds: readonly Kind[]): boolean =>
  stepsOf(program).some(({ kind }) => kinds.includes(kind));

function showStep({ kind, via = "own", ms, body }: Step): string {
  const name = via === "own" ? kind : `${via}.${kind}`;
  if (body === undefined) return ms === undefined ? name : `wait(${ms})`;
  const steps = body.map(showStep);
  return kind.startsWith("all") ? `${name}[${steps.join(", ")}]` : `${name}{${steps.join("; ")}}`;
}

/** For example: `db process: all[write, try{transaction{write; throw}}]`. */
export const show = ({ mode, way, body, ignores }: Program): string =>
  `${mode} ${way}: ${[...body.map(showStep), ...(ignores ? ["return ignored"] : [])].join("; ")}`;

/** The reverse of `show`. */
export function parse(text: string): Program {
  const [mode, way, ...words] = text.replace("return ignored", "").match(/[\w.]+(?:\(\d+\))?|[[\]{}]/g) ?? [];
  if (!modes.includes(mode as Mode) || !ways.includes(way as Way))
    throw new Error(`A program begins with its mode and its way, as in "db process: write". Got: ${text}`);
  function readList(): Step[] {
    const steps: Step[] = [];
    for (let word = words.shift(); word !== undefined && !"]}".includes(word); word = words.shift()) {
      const [, via = "own", kind, ms] = /(?:(\w+)\.)?(\w+)(?:\((\d+))?/.exec(word)!;
      const body = /^[[{]$/.test(words[0] ?? "") && words.shift() ? readList() : undefined;
      steps.push({ kind: kind as Kind, via: via as Via, ms: ms ? Number(ms) : undefined, body });
    }
    return steps;
  }
  return { mode: mode as Mode, way: way as Way, body: readList(), ignores: text.includes("return ignored") };
}

const simplest: Partial<Record<Kind, Kind>> = {
  ...{ raw: "write", relation: "write", batch: "write", persist: "write" },
  ...{ missing: "throw", duplicate: "throw", halfway: "throw", manual: "transaction" },
};

/** Yields the programs that are one change simpler, the largest changes first. */
export function* simpler(program: Program): Generator<Program> {
  if (program.way !== "process") yield { ...program, way: "process" };
  if (program.ignores) yield { ...program, ignores: false };
  for (const body of simplerLists(program.body)) yield { ...program, body };
}

function* simplerLists(steps: readonly Step[]): Generator<readonly Step[]> {
  if (steps.length > 1) for (const at of steps.keys()) yield steps.toSpliced(at, 1);
  for (const [at, step] of steps.entries()) {
    if (step.body !== undefined) {
      yield steps.toSpliced(at, 1, ...step.body);
      for (const body of simplerLists(step.body)) yield steps.with(at, { ...step, body });
    }
    const kind = simplest[step.kind];
    if (kind !== undefined && step.via !== "tx") yield steps.with(at, { ...step, kind });
  }
}
