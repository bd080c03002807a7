import type { AdminOptions, ManyDecider } from "../../operate/admin-types.ts";
import type { EffectName } from "../../operate/effect-results.ts";
import type { RepairInput } from "../../operate/repair-message.ts";
import type { ShownBody } from "../../operate/show-entry.ts";
import type { AttemptRow } from "../../store/explain/find-traces.ts";
import type { Decider } from "../../store/quarantine/decision.ts";
import type { QuarantineGroup } from "../../store/quarantine/list-quarantine.ts";
import type { QuarantineFilter } from "../../store/quarantine/quarantine-filter.ts";
import type { WaitingListOptions, WaitingRow, WaitingState } from "../../store/queue/list-waiting.ts";
import type { QueueStatus } from "../../store/queue/queue-status.ts";
import type { Body } from "../../store/sealer.ts";
import type { OldRow } from "./entries.ts";
import type { BulkDecision, Decisions, SideRow } from "./side.ts";

/** @deprecated Use `AdminOptions`. */
export type OutboxConsoleOptions = Omit<AdminOptions, "payloadSchema" | "handler">;
/** @deprecated Use `QuarantineFilter`. */
export type RefusedFilter = Omit<QuarantineFilter, "consumer" | "messageId"> & {
  readonly effectId?: string | undefined;
};
/** @deprecated Use `OpenFilter`. */
export type OpenRefusedFilter = Omit<RefusedFilter, "status">;
/** @deprecated Use `QuarantineListOptions`. */
export type RefusedListOptions = RefusedFilter & Pick<WaitingListOptions, "after" | "limit">;
/** @deprecated Use `RepairInput`. */
export type EffectRepairInput = Pick<RepairInput, "payload" | "headers" | "notArrived">;
/** @deprecated Use `RepairPreview`. */
export type EffectRepairPreview = ShownBody & { readonly diff: string };
/** @deprecated Use `MessageState`. */
export type EffectState = WaitingState | "quarantined" | "aside";
/** @deprecated Use `MessageState`. */
export type EffectOutcome = "waiting" | "refused" | "sent" | "expired" | "discarded";

/** @deprecated Use `QuarantineRow`. */
export interface RefusedEffect extends Omit<OldRow<SideRow>, "consumer"> {
  readonly destination: string;
  readonly tenant: string;
  readonly producer: string;
  readonly effectId: string;
  readonly refusedAt: Date;
}

/** @deprecated Use `ShownEntry`. */
export interface ShownRefusedEffect extends RefusedEffect {
  readonly time: Date | undefined;
  readonly keyId: string | undefined;
  readonly body: ShownBody | undefined;
  readonly repair: EffectRepairPreview | undefined;
}

/** @deprecated Use `QuarantineGroup`. */
export interface RefusedGroup extends QuarantineGroup {
  readonly destination: string;
  readonly firstRefusedAt: Date;
  readonly lastRefusedAt: Date;
  readonly oldestMs: number;
}

/** @deprecated Use `WaitingRow`. */
export interface WaitingEffect extends Omit<WaitingRow, "state"> {
  readonly destination: string;
  readonly effectId: string;
  readonly state: EffectState;
  readonly askedAt: Date;
}

/** @deprecated Use `QueueStatus`. */
export interface DestinationStatus
  extends
    QueueStatus,
    Readonly<Record<"waiting" | "due" | "lanesHeld" | "inHand" | "refused" | "relays", number>> {
  readonly destination: string;
  readonly oldestRefusedMs: number | undefined;
  readonly lastError: string | undefined;
}

/** @deprecated Use `AttemptRow`. */
export interface EffectAttempt extends Omit<AttemptRow, "outcome"> {
  readonly attempt: number;
  readonly outcome: AttemptRow["outcome"] | "discarded";
}

/** @deprecated Use `Traces`. */
export interface EffectFacts {
  readonly digest: string;
  readonly askedAt: Date;
  readonly waiting: WaitingEffect | undefined;
  readonly attempts: readonly EffectAttempt[];
  readonly refusals: readonly RefusedEffect[];
}

/** @deprecated Use `Explanation`. */
export interface EffectHistory extends Omit<EffectFacts, "digest"> {
  readonly outcome: EffectOutcome;
}

type WaitingOptions = Pick<
  RefusedListOptions,
  "destination" | "tenant" | "producer" | "effectId" | "key" | "after" | "limit"
>;

/** @deprecated Use `Admin`. */
export interface OutboxConsole extends Decisions {
  status(): Promise<readonly DestinationStatus[]>;
  list(options?: RefusedListOptions): Promise<readonly RefusedEffect[]>;
  groups(filter?: RefusedFilter, limit?: number): Promise<readonly RefusedGroup[]>;
  count(filter?: RefusedFilter): Promise<number>;
  show(id: string): Promise<ShownRefusedEffect | undefined>;
  body(id: string): Promise<Body | undefined>;
  waiting(
    options?: WaitingOptions & { readonly state?: EffectState | undefined },
  ): Promise<readonly WaitingEffect[]>;
  effect(name: EffectName): Promise<EffectHistory | undefined>;
  retry(id: string, decider: Decider): Promise<string>;
  repair(id: string, changes: EffectRepairInput, decider: Decider): Promise<string>;
  previewRepair(id: string, changes: EffectRepairInput): Promise<EffectRepairPreview>;
  discard(id: string, decider: Decider): Promise<string>;
  retryMany(filter: OpenRefusedFilter, decider: ManyDecider): Promise<BulkDecision>;
  discardMany(filter: OpenRefusedFilter, decider: ManyDecider): Promise<BulkDecision>;
}
