import type { BrokerFacts } from "../brokers/broker-facts.ts";
import * as rabbitmq from "../brokers/rabbitmq/kept.ts";
import { showDuration } from "../util/duration.ts";
import { InboxError } from "../errors.ts";
import { createAdmin } from "../operate/admin.ts";
import type { Admin } from "../operate/admin-types.ts";
import { windowFaults, type RetentionPlan } from "../operate/retention/plan.ts";
import { query, type StoreCore } from "../store/connection.ts";
import type { Decider } from "../store/quarantine/decision.ts";
import type { Erased } from "../store/retention/erase.ts";
import * as ledger from "../store/retention/measure-ledger.ts";
import type { RetentionScope } from "../store/retention/set-window.ts";
import { within } from "../store/safe-text.ts";
import type { Store } from "../store/store.ts";
import { managementOf, type Management } from "./clients/rabbitmq-access.ts";
import { storeOf, type PoolOptions } from "./old-options.ts";
import { cleanupStatus, type ConsumerRetention } from "./operate/cleanup-status.ts";

/** @deprecated Use `LedgerCost`. */
export type Measured = ledger.LedgerCost;
/** @deprecated Use `LedgerCost`. */
export type MeasuredFacts = Pick<ledger.LedgerCost, "bytesPerRow" | "rowsPerDay">;

/** Measures what an id costs, and how many arrive in a day. `undefined` with fewer than 1,000 ids, or less than an hour of them. */
export function measureLedger(store: StoreCore): Promise<ledger.LedgerCost | undefined>;
/** @deprecated Pass a store. */
export function measureLedger(pool: unknown, options?: PoolOptions): Promise<ledger.LedgerCost | undefined>;
export async function measureLedger(
  given: unknown,
  options: PoolOptions = {},
): Promise<ledger.LedgerCost | undefined> {
  return ledger.measureLedger(storeOf(given, options)[0]);
}

/** Asks RabbitMQ's management API how long a queue keeps messages. */
export const askRabbitmq = async (management: Management, queue: string): Promise<BrokerFacts> =>
  rabbitmq.askRabbitmq(managementOf(management), queue);

/** @deprecated The options of `checkWindow`. */
export interface WindowCheck {
  readonly windowMs: number;
  readonly strict?: boolean | undefined;
  readonly warn: (text: string) => void;
}

/** @deprecated Use `windowFaults`. */
export function checkWindow(plan: RetentionPlan, { windowMs, strict, warn }: WindowCheck): void {
  const faults = windowFaults(plan, windowMs);
  if (faults.length > 0) {
    const text = `Ids are kept for ${showDuration(windowMs)}, but copies may come later. ${faults.join(". ")}. Keep ids for ${showDuration(plan.windowMs)}.`;
    if (strict === true) throw new InboxError("window-too-short", text);
    warn(text);
  }
  for (const warning of plan.warnings) warn(warning);
}

/** @deprecated A decision as `createRetentionAdmin` lists it. */
export interface RetentionDecision extends Decider {
  readonly id: string;
  readonly kind: "window" | "retire" | "erase";
  readonly at: Date;
  readonly consumer: string;
  readonly subject: string;
}

/** @deprecated The result of an erasure, with the fields of the first release. */
export type OldErased = Erased & Readonly<Record<"pending" | "repairs" | "answers", number>>;

/** @deprecated Use `Admin`. */
export interface RetentionAdmin extends Pick<Admin, "countOlder"> {
  setWindow(
    scope: Exclude<RetentionScope, "effects">,
    windowMs: number | undefined,
    decider: Decider,
  ): Promise<ConsumerRetention>;
  readonly retire: Admin["retireSource"];
  erase(...request: Parameters<Admin["erase"]>): Promise<OldErased>;
  decisions(limit?: number): Promise<readonly RetentionDecision[]>;
}

const decisionsSql = `
select d.id::text as id, replace(d.kind, '-source', '') as kind, d.decided_at as at, d.decided_by as by, d.reason as why,
       d.queue as consumer, d.subject::text as subject
  from inbox.decision d where d.kind in ('window', 'retire-source', 'erase') order by d.id desc limit $1::int`;

/** Adds the old fields. A repair is part of its entry now, and is not counted apart. */
export const oldErased = (erased: Erased): OldErased => ({
  ...erased,
  pending: Math.max(0, erased.bodies - erased.quarantine),
  repairs: 0,
  answers: erased.responses,
});

/** @deprecated Use `createAdmin`. */
export function createRetentionAdmin({ store }: { readonly store: Store }): RetentionAdmin {
  const admin = createAdmin({ store });
  return {
    async setWindow(scope, windowMs, decider) {
      await admin.setWindow(scope, windowMs ?? "forever", decider);
      const { consumers } = await cleanupStatus(store);
      return consumers.find(
        ({ consumer, producer = "" }) => consumer === scope.consumer && producer === (scope.producer ?? ""),
      )!;
    },
    countOlder: admin.countOlder,
    retire: admin.retireSource,
    erase: async (...request) => oldErased(await admin.erase(...request)),
    decisions: (limit = 100) => query(store, decisionsSql, [within(limit, 1_000)]),
  };
}
