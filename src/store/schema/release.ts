import { nameSchema } from "../in-schema.ts";
import { version } from "../version.ts";
import { baseline } from "./baseline.ts";
import { majorUpgrades } from "./steps/major-upgrades.ts";
import { managedServers } from "./steps/managed-servers.ts";
import { restores } from "./steps/restores.ts";
import { breakers } from "./steps/breakers.ts";
import { cancellations } from "./steps/cancellations.ts";
import { declaredRoutes } from "./steps/declared-routes.ts";
import { cheapEffects } from "./steps/cheap-effects.ts";
import { rateLimits } from "./steps/rate-limits.ts";
import { deliveryCount } from "./steps/delivery-count.ts";
import { repairedBodies } from "./steps/repaired-bodies.ts";
import { awaitedMessages, failingRows } from "./steps/failing-work.ts";
import { effectsWithoutTenant } from "./steps/effects-without-tenant.ts";
import { effectKeys } from "./steps/effect-keys.ts";
import { incidents } from "./steps/incidents.ts";
import { lastingDecisions } from "./steps/lasting-decisions.ts";
import { oneWorker } from "./steps/one-worker.ts";
import { quickClaims } from "./steps/quick-claims.ts";
import { reread } from "./steps/reread.ts";
import { noJit } from "./steps/no-jit.ts";
import { shardMoves } from "./steps/shard-moves.ts";
import { workerHealth } from "./steps/worker-health.ts";
import { movingRates } from "./steps/moving-rates.ts";
import { openTransactions } from "./steps/open-transactions.ts";
import { partPauses } from "./steps/part-pauses.ts";
import { passedTenants } from "./steps/passed-tenants.ts";
import { routes } from "./steps/routes.ts";
import { webhookCopies } from "./steps/webhook-copies.ts";
import { steadyPlans } from "./steps/steady-plans.ts";
import { history } from "./steps/history.ts";
import { routeTraffic } from "./steps/route-traffic.ts";

/** One step of the schema. Never edited once released: a change is a new step. */
export interface Step {
  readonly name: string;
  /**
   * The oldest release that can work with the schema after this step. Processes of older releases refuse to start. So name
   * an old one where you can: then a rolling deployment and a rollback need no care.
   */
  readonly oldestRelease: string;
  /** Tables of earlier steps that it alters. They are locked first, without holding up running processes for long. */
  readonly alters: readonly string[];
  /** The statements, with the quoted schema name filled in. */
  readonly sql: (schema: string) => string;
}

/** A release of this package, and the steps it knows. The version of a schema is the number of its steps. */
export interface Release {
  readonly version: string;
  readonly steps: readonly Step[];
}

/** This release. */
export const thisRelease: Release = {
  version,
  steps: [
    {
      name: "baseline",
      oldestRelease: "0.1.0",
      alters: [],
      sql: baseline,
    },
    {
      name: "managed-servers",
      oldestRelease: "0.1.0",
      alters: ["attempt"],
      sql: (schema) => nameSchema(managedServers(), schema),
    },
    {
      name: "restores",
      oldestRelease: "0.1.0",
      alters: ["log", "source"],
      sql: (schema) => nameSchema(restores, schema),
    },
    {
      name: "delivery-count",
      oldestRelease: "0.1.0",
      alters: [],
      sql: (schema) => nameSchema(deliveryCount(), schema),
    },
    {
      name: "repaired-bodies",
      oldestRelease: "0.1.0",
      alters: ["quarantine"],
      sql: (schema) => nameSchema(repairedBodies, schema),
    },
    { name: "routes", oldestRelease: "0.1.0", alters: ["waiting"], sql: routes },
    { name: "incidents", oldestRelease: "0.1.0", alters: ["waiting", "decision", "tally"], sql: incidents },
    {
      name: "quick-claims",
      oldestRelease: "0.1.0",
      alters: [],
      sql: (schema) => nameSchema(quickClaims, schema),
    },
    {
      name: "failing-rows",
      oldestRelease: "0.1.0",
      alters: ["waiting"],
      sql: (schema) => nameSchema(failingRows, schema),
    },
    {
      name: "awaited-messages",
      oldestRelease: "0.1.0",
      alters: ["attempt"],
      sql: (schema) => nameSchema(awaitedMessages, schema),
    },
    {
      name: "effect-keys",
      oldestRelease: "0.1.0",
      alters: ["worker"],
      sql: (schema) => nameSchema(effectKeys, schema),
    },
    {
      name: "one-worker",
      oldestRelease: "0.1.0",
      alters: [],
      sql: (schema) => nameSchema(oneWorker, schema),
    },
    {
      name: "lasting-decisions",
      oldestRelease: "0.1.0",
      alters: ["quarantine", "decision"],
      sql: (schema) => nameSchema(lastingDecisions, schema),
    },
    {
      name: "cancellations",
      oldestRelease: "0.1.0",
      alters: ["slot", "waiting", "decision"],
      sql: cancellations,
    },
    { name: "rate-limits", oldestRelease: "0.1.0", alters: ["waiting"], sql: rateLimits },
    {
      name: "reread",
      oldestRelease: "0.1.0",
      alters: ["quarantine"],
      sql: (schema) => nameSchema(reread, schema),
    },
    {
      name: "worker-health",
      oldestRelease: "0.1.0",
      alters: ["worker"],
      sql: (schema) => nameSchema(workerHealth, schema),
    },
    {
      name: "shard-moves",
      oldestRelease: "0.1.0",
      alters: [],
      sql: (schema) => nameSchema(shardMoves, schema),
    },
    { name: "no-jit", oldestRelease: "0.1.0", alters: [], sql: (schema) => nameSchema(noJit, schema) },
    { name: "breakers", oldestRelease: "0.1.0", alters: [], sql: (schema) => nameSchema(breakers, schema) },
    {
      name: "major-upgrades",
      oldestRelease: "0.1.0",
      alters: [],
      sql: (schema) => nameSchema(majorUpgrades, schema),
    },
    {
      name: "passed-tenants",
      oldestRelease: "0.1.0",
      alters: ["waiting"],
      sql: (schema) => nameSchema(passedTenants, schema),
    },
    {
      name: "moving-rates",
      oldestRelease: "0.1.0",
      alters: ["rate"],
      sql: (schema) => nameSchema(movingRates, schema),
    },
    {
      name: "declared-routes",
      oldestRelease: "0.1.0",
      alters: ["attempt"],
      sql: (schema) => nameSchema(declaredRoutes, schema),
    },
    {
      name: "effects-without-tenant",
      oldestRelease: "0.1.0",
      alters: ["effect"],
      sql: (schema) => nameSchema(effectsWithoutTenant, schema),
    },
    {
      name: "cheap-effects",
      oldestRelease: "0.1.0",
      alters: [],
      sql: (schema) => nameSchema(cheapEffects, schema),
    },
    {
      name: "route-traffic",
      oldestRelease: "0.1.0",
      alters: ["worker"],
      sql: (schema) => nameSchema(routeTraffic, schema),
    },
    {
      name: "steady-plans",
      oldestRelease: "0.1.0",
      alters: [],
      sql: (schema) => nameSchema(steadyPlans(), schema),
    },
    {
      name: "webhook-copies",
      oldestRelease: "0.1.0",
      alters: ["waiting"],
      sql: (schema) => nameSchema(webhookCopies, schema),
    },
    {
      name: "history",
      oldestRelease: "0.1.0",
      alters: ["declared_route"],
      sql: (schema) => nameSchema(history, schema),
    },
    {
      name: "part-pauses",
      oldestRelease: "0.1.0",
      alters: ["decision", "source"],
      sql: (schema) => nameSchema(partPauses, schema),
    },
    {
      name: "open-transactions",
      oldestRelease: "0.1.0",
      alters: [],
      sql: (schema) => nameSchema(openTransactions, schema),
    },
  ],
};
