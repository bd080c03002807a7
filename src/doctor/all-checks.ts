import { databaseChecks } from "./database-checks.ts";
import { idChecks } from "./id-checks.ts";
import { nameChecks } from "./name-checks.ts";
import { routeChecks } from "./route-checks.ts";
import { upkeepChecks } from "./upkeep-checks.ts";
import { workChecks } from "./work-checks.ts";

/**
 * All checks by the codes of their findings, the most urgent first. `npm run docs` copies the comment above each check
 * into the table of docs/operations/findings.md.
 */
export const checks = {
  ...databaseChecks,
  ...routeChecks,
  ...workChecks,
  ...idChecks,
  ...nameChecks,
  ...upkeepChecks,
};
