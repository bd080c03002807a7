import { shellWord, showValue } from "../util/show-value.ts";
import type { MissingType } from "../store/doctor/missing-types.ts";
import { countedPart, ifAny, type Part, type Problem } from "./check.ts";

/** The problem of stored messages whose type has lost its handler, if there are any. */
export const missingTypeProblem = (types: readonly MissingType[]): Problem | undefined =>
  ifAny(types.map(partOf), (list) => ({
    problem: `No handler takes the stored messages of ${list}.`,
    why: "A release with a handler for that type has stored them, and the running release ignores the type. Later messages with the same key may wait behind them.",
    fix:
      "Deploy that handler again, or name the type in the route's ignore to drop these messages. Without a deployment, give up on them, which moves them to quarantine. " +
      "Only a decision frees a quarantined key, so then discard them. A discard is final. Each round removes one message of each key, so repeat both steps if more of the type were waiting behind them. " +
      "Check what each command finds, and then run it without --dry-run:",
    commands: types.slice(0, 5).flatMap(({ consumer, route, type }) => {
      const filter = `--consumer ${shellWord(consumer)}${route === undefined ? "" : ` --route ${shellWord(route)}`} --type ${shellWord(type)}`;
      return [`inbox waiting ${filter} --give-up --dry-run`, `inbox quarantine discard ${filter} --dry-run`];
    }),
  }));

const partOf = (row: MissingType): Part => ({
  ...countedPart(row, row.count),
  name: `the type ${showValue(row.type, 256)} for ${showValue(row.consumer)}`,
});
