import { InboxError } from "../../errors.ts";
import type { RepairInput } from "../../operate/repair-message.ts";
import { fateOf } from "../../store/quarantine/fate.ts";
import { confirmCount, deciderOf, type DecisionOptions, type Opened } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { sayLeft } from "../output/left.ts";
import { allEntries } from "../flags/quarantine-filter.ts";
import { cell, counted, printRows, withRoute } from "../output/table.ts";
import type { QuarantineFilter } from "../../store/quarantine/quarantine-filter.ts";
import { stopSignal } from "../service/stop-signals.ts";

interface Options extends DecisionOptions {
  readonly group: string;
  readonly route?: string;
  readonly expected?: number;
}

/** The id that one entry would get, or why it cannot get one. */
interface Planned {
  readonly entry: string;
  readonly route?: string | undefined;
  readonly producer?: string | undefined;
  readonly id?: string | undefined;
  readonly problem?: string | undefined;
}

const shownRows = 100;

/** Gives each message of a group without an id the one that it contains. Each repair is a decision. */
export async function repairGroup(
  io: Io,
  opened: Opened,
  changes: RepairInput,
  options: Options,
): Promise<void> {
  const { group, route, dryRun, json } = options;
  const plan = await planRepairs(opened, { group, route }, changes);
  if (plan.length === 0) {
    io.say(`Group ${cell(group)} has no open entries without an id.`);
    const named = await allEntries(opened.admin, { group, route }, (row) => row.messageId !== undefined);
    return sayLeft(io, [
      named.length > 0 && "Its open entries have ids. Retry them, or repair each by its number.",
    ]);
  }
  const good = plan.filter(({ problem }) => problem === undefined);
  const bad = plan.filter(({ problem }) => problem !== undefined);
  const fit = `${counted(good.length, "entry", "entries")} without an id would get one`;
  if (dryRun) {
    const shown = json ? plan : [...bad, ...good].slice(0, shownRows);
    printRows(io, shown, { json, none: "", cells: withRoute(shown, cells) });
    if (shown.length < plan.length) io.say(`${plan.length - shown.length} more: --json shows all.`);
    if (good.length > 0) io.say(`${fit}: --expected ${good.length}`);
  } else for (const { problem } of bad.slice(0, 5)) io.say(problem!);
  if (good.length === 0) io.say("No entry of the group contains an id there.");
  else if (!dryRun) await repairAll(io, opened, { good, changes, options, fit });
  if (bad.length > 0) {
    io.say(`${counted(bad.length, "entry is", "entries are")} left. Repair each with --id, or discard it.`);
    if (!dryRun || good.length === 0) io.end(exitCodes.foundSomething);
  }
}

interface Repairs {
  readonly good: readonly Planned[];
  readonly changes: RepairInput;
  readonly options: Options;
  readonly fit: string;
}

async function repairAll(io: Io, opened: Opened, { good, changes, options, fit }: Repairs): Promise<void> {
  const { expected = good.length, json } = options;
  if (expected !== good.length) {
    const text = `${fit}, not ${expected}. Nothing was decided. Look again, and confirm the new number.`;
    throw new InboxError("count-changed", text);
  }
  if (options.expected === undefined) {
    const refused = "Nothing was decided.";
    await confirmCount(io, { fit, count: expected, verb: "repair", option: "--expected", refused });
  }
  const decider = await deciderOf(io, options);
  using signal = stopSignal(io);
  let tried = 0;
  let repaired = 0;
  for (const { entry } of good) {
    if (signal.aborted) break;
    tried++;
    try {
      if (await isTaken(opened, entry))
        throw new InboxError(
          "already-decided",
          `Someone has decided about entry ${entry} since the preview.`,
        );
      const decision = await opened.admin.repair(entry, changes, decider);
      if (json) io.print(JSON.stringify({ id: entry, decision, kind: "repair" }));
      repaired++;
    } catch (error) {
      if (!(error instanceof InboxError) || error.retryable) throw error;
      io.say(error.message);
    }
    io.status(`${repaired} of ${good.length}`);
  }
  io.say(`${counted(repaired, "entry is", "entries are")} repaired and will be processed again.`);
  if (tried < good.length) io.say("Stopped. Run the same command again for the others.");
  if (repaired < good.length) io.end(exitCodes.foundSomething);
}

/** An entry stays open while a decision about many is carried out, and while a retried delivery waits to be read again. */
const isTaken = async ({ admin, store }: Opened, id: string): Promise<boolean> =>
  (await admin.entry(id))?.decisionId !== undefined || (await fateOf(store, id))?.is === "unread";

/** Oldest first: if two entries would get the same id, the older one gets it. */
async function planRepairs(
  opened: Opened,
  filter: QuarantineFilter,
  changes: RepairInput,
): Promise<readonly Planned[]> {
  const { admin } = opened;
  const plan: Planned[] = [];
  const taken = new Map<string, string>();
  for (const entry of await allEntries(admin, filter, ({ messageId }) => messageId === undefined)) {
    const whole = await admin.entry(entry);
    if (whole?.status !== "open" || (await isTaken(opened, entry))) continue;
    try {
      const { tenant, producer, id } = await admin.repairedMessage(entry, changes);
      const name = JSON.stringify([whole.consumer, tenant, producer, id]);
      const other = taken.get(name);
      if (other === undefined) taken.set(name, entry);
      const problem = other && `Entry ${entry} has the same id as entry ${other}.`;
      plan.push({ entry, route: whole.route, producer, id, problem });
    } catch (error) {
      if (!(error instanceof InboxError) || error.code !== "decision-needs") throw error;
      plan.push({ entry, route: whole.route, problem: error.message });
    }
  }
  return plan;
}

const cells = ({ entry, producer, id, problem }: Planned) => ({ entry, producer, id, problem });
