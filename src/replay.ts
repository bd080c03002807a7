export type {
  ReplayBatchHandler,
  ReplayContext,
  ReplayHandler,
  ReplayMessageHandler,
} from "./operate/replay/handler-effects.ts";
export type { RouteReplayOptions, RouteReplayPlanOptions } from "./consumer/replay-route.ts";
export type { HistoryRange } from "./consumer/replay-history.ts";
export type { ForSource } from "./consumer/route-definition.ts";
export type { KafkaOffsetsAdmin } from "./operate/replay/kafka-range.ts";
export type { SkipReason } from "./operate/replay/choose.ts";
export type { ByVersion, OriginalSide, ReplayPlan, ReplayPlanOptions } from "./operate/replay/plan-replay.ts";
export { projection } from "./operate/replay/policy.ts";
export type {
  CompensatePolicy,
  ProjectionPolicy,
  RebuildPolicy,
  ReplayEffects,
  ReplayPolicy,
} from "./operate/replay/policy.ts";
export type { ReplayCounts } from "./operate/replay/replay-counts.ts";
export type { Replay, ReplayOptions, ReplayReport } from "./operate/replay/replay.ts";
export type { ReplayPlace, ReplaySource } from "./operate/replay/replay-source.ts";
export { compareSuccessor } from "./operate/replay/retire.ts";
export type { Succession } from "./store/replay/retire-consumer.ts";
export type { ReplayRow } from "./store/replay/runs.ts";

// These also take what the first release took, or are deprecated.
export {
  planReplay,
  replay,
  listReplays,
  retire,
  caughtUp,
  retiredConsumers,
  migrationConsumer,
  operationId,
  replayFile,
  replayKafka,
  type CaughtUp,
  type RetireOptions,
  type RetiredConsumer,
  type ReplayKafkaOptions,
} from "./compat/replay.ts";
export { replayStored, type StoredBodiesOptions, type StoredPart } from "./compat/replay-stored.ts";
export type { PoolOptions as ReplayTablesOptions } from "./compat/old-options.ts";
