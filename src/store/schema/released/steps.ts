import { step, type Step } from "../step.ts";
import { baseline } from "./01-baseline.ts";
import { managedServers } from "./02-managed-servers.ts";
import { restores } from "./03-restores.ts";
import { deliveryCount } from "./04-delivery-count.ts";
import { repairedBodies } from "./05-repaired-bodies.ts";
import { routes } from "./06-routes.ts";
import { incidents } from "./07-incidents.ts";
import { quickClaims } from "./08-quick-claims.ts";
import { awaitedMessages, failingRows } from "./09-failing-work.ts";
import { effectKeys } from "./11-effect-keys.ts";
import { oneWorker } from "./12-one-worker.ts";
import { lastingDecisions } from "./13-lasting-decisions.ts";
import { cancellations } from "./14-cancellations.ts";
import { rateLimits } from "./15-rate-limits.ts";
import { reread } from "./16-reread.ts";
import { workerHealth } from "./17-worker-health.ts";
import { shardMoves } from "./18-shard-moves.ts";
import { noJit } from "./19-no-jit.ts";
import { breakers } from "./20-breakers.ts";
import { majorUpgrades } from "./21-major-upgrades.ts";
import { passedTenants } from "./22-passed-tenants.ts";
import { movingRates } from "./23-moving-rates.ts";
import { declaredRoutes } from "./24-declared-routes.ts";
import { effectsWithoutTenant } from "./25-effects-without-tenant.ts";
import { cheapEffects } from "./26-cheap-effects.ts";
import { routeTraffic } from "./27-route-traffic.ts";
import { steadyPlans } from "./28-steady-plans.ts";
import { webhookCopies } from "./29-webhook-copies.ts";
import { history } from "./30-history.ts";
import { partPauses } from "./31-part-pauses.ts";
import { openTransactions } from "./32-open-transactions.ts";
import { tableSteps as tableSteps33 } from "./33-tables.ts";
import { functionSteps as functionSteps38 } from "./38-functions.ts";
import { tableSteps as tableSteps39 } from "./39-tables.ts";
import { functionSteps as functionSteps40 } from "./40-functions.ts";
import { tableSteps as tableSteps41 } from "./41-tables.ts";
import { functionSteps as functionSteps44 } from "./44-functions.ts";
import { tableSteps as tableSteps45 } from "./45-tables.ts";
import { functionSteps as functionSteps46 } from "./46-functions.ts";
import { tableSteps as tableSteps47 } from "./47-tables.ts";
import { functionSteps as functionSteps51 } from "./51-functions.ts";

/** The steps that databases may have already. They never change. */
export const releasedSteps = (): readonly Step[] => [
  step("baseline", [], baseline),
  step("managed-servers", ["attempt"], managedServers),
  step("restores", ["log", "source"], restores),
  step("delivery-count", [], deliveryCount),
  step("repaired-bodies", ["quarantine"], repairedBodies),
  step("routes", ["waiting"], routes),
  step("incidents", ["waiting", "decision", "tally"], incidents),
  step("quick-claims", [], quickClaims),
  step("failing-rows", ["waiting"], failingRows),
  step("awaited-messages", ["attempt"], awaitedMessages),
  step("effect-keys", ["worker"], effectKeys),
  step("one-worker", [], oneWorker),
  step("lasting-decisions", ["quarantine", "decision"], lastingDecisions),
  step("cancellations", ["slot", "waiting", "decision"], cancellations),
  step("rate-limits", ["waiting"], rateLimits),
  step("reread", ["quarantine"], reread),
  step("worker-health", ["worker"], workerHealth),
  step("shard-moves", [], shardMoves),
  step("no-jit", [], noJit),
  step("breakers", [], breakers),
  step("major-upgrades", [], majorUpgrades),
  step("passed-tenants", ["waiting"], passedTenants),
  step("moving-rates", ["rate"], movingRates),
  step("declared-routes", ["attempt"], declaredRoutes),
  step("effects-without-tenant", ["effect"], effectsWithoutTenant),
  step("cheap-effects", [], cheapEffects),
  step("route-traffic", ["worker"], routeTraffic),
  step("steady-plans", [], steadyPlans),
  step("webhook-copies", ["waiting"], webhookCopies),
  step("history", ["declared_route"], history),
  step("part-pauses", ["decision", "source"], partPauses),
  step("open-transactions", [], openTransactions),
  ...tableSteps33(),
  ...functionSteps38(),
  ...tableSteps39(),
  ...functionSteps40(),
  ...tableSteps41(),
  ...functionSteps44(),
  ...tableSteps45(),
  ...functionSteps46(),
  ...tableSteps47(),
  ...functionSteps51(),
];
