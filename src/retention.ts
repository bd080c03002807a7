export { askJetStream, type JetStreamManagerLike } from "./brokers/nats/kept.ts";
export { askKafka, kafkaFacts, type KafkaAdminLike } from "./brokers/kafka/kept.ts";
export { askPubsub } from "./brokers/pubsub/kept.ts";
export { askSqs } from "./brokers/sqs/kept.ts";
export type { BrokerFacts, DeadLetterFacts } from "./brokers/broker-facts.ts";
export { retentionPlan, windowFaults } from "./operate/retention/plan.ts";
export type { RetentionFacts, RetentionPlan } from "./operate/retention/plan.ts";
export { rotate, type Rotated } from "./operate/retention/rotate.ts";
export type { DeclaredFacts, Scenario, ScenarioName } from "./operate/retention/scenarios.ts";
export type { LedgerCost } from "./store/retention/measure-ledger.ts";

// These also take what the first release took, or are deprecated.
export {
  askRabbitmq,
  checkWindow,
  createRetentionAdmin,
  measureLedger,
  type Measured,
  type MeasuredFacts,
  type OldErased,
  type RetentionAdmin,
  type RetentionDecision,
  type WindowCheck,
} from "./compat/retention.ts";
export {
  createCleanup,
  type CleanupOptions,
  type Sweep,
  type CleanupHealth,
  type Cleanup,
} from "./compat/operate/cleanup.ts";
export type { CleanupBacklog, CleanupStatus, ConsumerRetention } from "./compat/operate/cleanup-status.ts";
export type { PoolOptions as MeasureOptions } from "./compat/old-options.ts";
export type { EraseOptions } from "./operate/admin-types.ts";
