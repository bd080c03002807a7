import { hasCode } from "../errors.ts";
import { aFunction, anything, aWholeNumber, checkOptions } from "../util/options/option-rules.ts";
import { launcher } from "../message/printed-command.ts";
import { checkStore } from "../store/check-store.ts";
import { checkDefinitions } from "../store/doctor/lost-definitions.ts";
import { findLoss } from "../store/schema/check-schema.ts";
import { quoteSchema } from "../store/schema/schema-name.ts";
import type { Store } from "../store/store.ts";
import { stuckAfterMs } from "../store/stuck/stuck.ts";
import { checks } from "./all-checks.ts";
import type { Check, Problem } from "./check.ts";
import { readFacts } from "./facts.ts";

export type FindingCode = keyof typeof checks;

/** Something that is wrong, and what to do about it. */
export interface Finding extends Required<Problem> {
  /** The same in later releases. */
  readonly code: FindingCode;
}

export interface DoctorOptions {
  /** How long something may fail or be overdue before it is a finding. Default: a minute. */
  readonly stuckAfterMs?: number | undefined;
  /** For tests: this machine's clock. */
  readonly now?: (() => number) | undefined;
  /** For tests: how long a transaction may be open, and a vacuum ago. */
  readonly oldMs?: number | undefined;
}

/**
 * Looks for what is wrong with the database, the inbox's processes and its queues. Changes nothing, and takes no longer if the
 * tables are large. Resolves with the findings, the most urgent first.
 */
export async function doctor(store: Store, options: DoctorOptions = {}): Promise<readonly Finding[]> {
  checkStore(store);
  checkOptions("doctor: ", options, { stuckAfterMs: aWholeNumber(0, 1e12), now: aFunction, oldMs: anything });
  const { stuckAfterMs: afterMs = stuckAfterMs, now = Date.now, oldMs = 3_600_000 } = options;
  const connection = await store.connect().catch(async (error: unknown) => {
    // The store calls a function when it connects.
    if (hasCode(error, "42883"))
      await checkDefinitions({ ...store, connect: () => store.driver.connect(5_000) });
    throw error;
  });
  const loss = await findLoss(connection, store.schema);
  if (loss !== undefined) throw loss;
  const facts = await readFacts(store, now, { oldMs, stuckAfterMs: afterMs });
  return (Object.entries(checks) as [FindingCode, Check][]).flatMap(([code, check]) => {
    const found = check(facts);
    return found ? [findingOf(store, code, found)] : [];
  });
}

/** The finding with this problem. Its commands name the schema, unless they name theirs with `--schema=`. */
export function findingOf(store: Store, code: FindingCode, problem: Problem): Finding {
  const place = store.schema === "inbox" ? "" : ` --schema ${store.schema}`;
  const commands = (problem.commands ?? []).map((line) =>
    line.endsWith(";")
      ? line.replace(/^update inbox\./, `update ${quoteSchema(store.schema)}.`)
      : `${launcher} ${line}${line.includes(" --schema=") ? "" : place}`,
  );
  return { code, about: [], ...problem, commands };
}
