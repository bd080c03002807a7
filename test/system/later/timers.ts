// Messages about visits set, move and cancel timers. They come in two rounds, and the second begins when the timers of the first have run.
import type { ConsumerDefinition } from "transactional-inbox";
import { difference, readRuns, writeRun, type Core, type Query } from "./runs.ts";

/** `far` outlasts the test. `keyless` is like `soon`, with `key: null`. */
type Call = "soon" | "keyless" | "far" | "cancel";

interface Visit {
  readonly first: readonly Call[];
  readonly second?: readonly Call[];
  /** The calls whose timer must run, counted from 0. */
  readonly runs: readonly number[];
}

const visits: Readonly<Record<string, Visit>> = {
  set: { first: ["soon"], runs: [0] },
  keyless: { first: ["keyless"], runs: [0] },
  moved: { first: ["far", "far", "soon"], runs: [2] },
  cancelled: { first: ["far", "cancel"], runs: [] },
  rebooked: { first: ["far", "cancel", "soon"], runs: [2] },
  "rebooked-later": { first: ["far", "cancel"], second: ["soon"], runs: [2] },
  "set-after-its-run": { first: ["soon"], second: ["soon"], runs: [0, 1] },
  "moved-after-its-run": { first: ["soon"], second: ["far", "cancel", "far", "soon"], runs: [0, 4] },
};

/** The producer of the messages about visits. */
export const visitProducer = "clinic";

/** A message for the route `visits`. */
export interface VisitMessage {
  readonly producer: string;
  readonly id: string;
  readonly key: string;
  readonly json: { readonly call: Call };
}

/** `visits` has no ledger, so a repeated message runs its handler again. */
export const timerParts = (
  core: Core,
  schema: string,
): Required<Pick<ConsumerDefinition, "routes" | "destinations">> => ({
  routes: {
    visits: {
      protect: core.idempotent(),
      order: "park-key",
      async handler(message, { tx, outbox }) {
        const { call } = message.json() as VisitMessage["json"];
        const timer = { destination: "alarm", id: `alarm/${message.key}` };
        const notBefore = new Date(Date.now() + (call === "far" ? 300 * 86_400_000 : 300));
        const json = { by: message.id };
        if (call === "cancel") await outbox.cancel(timer);
        else outbox.setTimer({ ...timer, notBefore, json, ...(call === "keyless" && { key: null }) });
        await writeRun(tx, schema, { route: "visits", entry: message.id });
      },
    },
    alarm: {
      protect: core.ids(),
      handler(message, { tx }) {
        const { by } = message.json() as { readonly by: string };
        return writeRun(tx, schema, { route: "alarm", entry: `${by} with the key ${message.key}` });
      },
    },
  },
  destinations: { alarm: { route: "alarm" } },
});

/**
 * The second round repeats the messages of the first, before and after its own, so a repeat meets timers in each state.
 * Give that round to `process`, because `accept` stores each id once.
 */
export function visitMessages(round: "first" | "second"): readonly VisitMessage[] {
  return Object.entries(visits).flatMap(([key, { first, second = [] }]) => {
    const all = [...first, ...second].map((call, n) => ({
      producer: visitProducer,
      id: `${key}/${n}`,
      key,
      json: { call },
    }));
    const earlier = all.slice(0, first.length);
    return round === "first" ? earlier : [...earlier, ...all.slice(first.length), ...earlier];
  });
}

/** Says what is missing or wrong after a round. A timer that a repeat has set again may show only when nothing waits any more. */
export async function timerFaults(
  query: Query,
  schema: string,
  round: "first" | "second",
): Promise<readonly string[]> {
  const handled = await readRuns(query, schema, "visits");
  const rung = await readRuns(query, schema, "alarm");
  // A message of the first round comes twice in the second, and so its handler must have run at least twice.
  const unhandled = [...Map.groupBy(visitMessages(round), ({ id }) => id)]
    .filter(([id, copies]) => handled.filter((one) => one === id).length < copies.length)
    .map(([id]) => `${id} is not handled`);
  const wrong = Object.entries(visits).flatMap(([key, { first, runs }]) => {
    const owed = runs
      .filter((n) => round === "second" || n < first.length)
      .map((n) => `${key}/${n} with the key ${first[n] === "keyless" ? undefined : key}`);
    const got = rung.filter((entry) => entry.startsWith(`${key}/`));
    return difference(key, owed, got);
  });
  return [...unhandled, ...wrong];
}
