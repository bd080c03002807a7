import { printable, showBytes } from "../../util/show-value.ts";
import { forDuration, showDuration } from "../../util/duration.ts";
import type { RetentionPlan } from "../../operate/retention/plan.ts";
import type { LedgerCost } from "../../store/retention/measure-ledger.ts";
import type { Io } from "../io.ts";
import { tableOfRows } from "./table.ts";

export interface PlanResult {
  readonly plan: RetentionPlan;
  readonly measured: LedgerCost | undefined;
  /** The window to check, in milliseconds. */
  readonly window: number | undefined;
  readonly faults: readonly string[];
}

/** JSON has no Infinity. If ids must be kept forever, `windowMs` is null and `forever` is true. */
export function printPlan(io: Io, json: boolean, { plan, measured, window, faults }: PlanResult): void {
  if (json) {
    const forever = !Number.isFinite(plan.windowMs);
    return io.print(JSON.stringify({ ...plan, forever, measured, window, faults }));
  }
  const cells = (scenario: RetentionPlan["scenarios"][number]) => ({
    "": scenario === plan.decides ? "*" : "",
    scenario: scenario.name,
    "reaches back": scenario.reachMs === undefined ? "not declared" : showDuration(scenario.reachMs),
    how: scenario.broker === undefined ? scenario.how : `${scenario.broker}: ${scenario.how}`,
  });
  io.print(tableOfRows(plan.scenarios, cells));
  io.print(windowLine(plan));
  if (plan.undeclared.length > 0) {
    io.print(
      `Not declared: ${plan.undeclared.map(({ name }) => name).join(", ")}. The window is only long enough if they cannot happen.`,
    );
  }
  if (plan.cost !== undefined && measured !== undefined) io.print(costLine(plan.cost, measured));
  for (const text of [...plan.warnings, ...faults]) io.print(`! ${printable(text)}`);
  if (window !== undefined && faults.length === 0)
    io.print(`A window of ${showDuration(window)} is long enough.`);
}

function windowLine({ decides, windowMs, marginMs }: RetentionPlan): string {
  const why = decides === undefined ? "no scenario is known" : `${decides.name} decides`;
  return `Keep ids ${forDuration(windowMs)}: ${why}, plus a margin of ${showDuration(marginMs)}.`;
}

function costLine({ rows, bytes }: NonNullable<RetentionPlan["cost"]>, measured: LedgerCost): string {
  const rate = `${Math.round(measured.rowsPerDay).toLocaleString("en")} a day at ${Math.round(measured.bytesPerRow)} bytes each, measured over ${measured.days.toFixed(1)} days`;
  return Number.isFinite(rows)
    ? `That is ${Math.round(rows).toLocaleString("en")} ids and ${showBytes(bytes)}: ${rate}.`
    : `The ledger grows without end: ${rate}.`;
}
