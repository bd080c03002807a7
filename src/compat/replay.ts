import { isConsumer } from "../consumer/define-consumer.ts";
import * as routes from "../consumer/replay-route.ts";
import { identityDigest } from "../message/identity.ts";
import type { Identity } from "../message/message.ts";
import * as range from "../operate/replay/kafka-range.ts";
import * as plans from "../operate/replay/plan-replay.ts";
import * as policies from "../operate/replay/policy.ts";
import * as sources from "../operate/replay/replay-source.ts";
import * as current from "../operate/replay/replay.ts";
import * as retiring from "../operate/replay/retire.ts";
import { query, type StoreCore } from "../store/connection.ts";
import type { Decider } from "../store/quarantine/decision.ts";
import type { Succession } from "../store/replay/retire-consumer.ts";
import * as runs from "../store/replay/runs.ts";
import type { Store } from "../store/store.ts";
import { ndjsonOptions, type NdjsonOptions } from "./files.ts";
import { inboxOptions, type InboxOptions } from "./inbox.ts";
import { inferredBasis as basis } from "./inference/inferred-basis.ts";
import { isCursor, kafka, kafkaLimits, withCursor, type CursorStrategy, type KafkaLimits } from "./kafka.ts";
import { withFormat, type WithNames } from "./named-formats.ts";
import { storeOf, type PoolOptions } from "./old-options.ts";
import { tuned } from "../util/tuning.ts";

type OldPlanOptions = Omit<plans.ReplayPlanOptions, "store"> & PoolOptions;

interface OldReplayOptions extends Omit<current.ReplayOptions, "store" | "inbox">, PoolOptions {
  readonly inbox?: Omit<InboxOptions, "store" | "consumer"> | current.ReplayOptions["inbox"];
}

const isOfRoute = (options: unknown): options is routes.RouteReplayOptions =>
  isConsumer((options as { readonly consumer?: unknown } | undefined)?.consumer);

/** Reads the source, and tells what a replay would do. Writes nothing. */
export function planReplay(options: plans.ReplayPlanOptions): Promise<plans.ReplayPlan>;
/** The same for a route of a declared consumer. */
export function planReplay<Name extends string>(
  options: routes.RouteReplayPlanOptions<Name>,
): Promise<plans.ReplayPlan>;
/** @deprecated Use `planReplay({ store, … })`. */
export function planReplay(pool: unknown, options: OldPlanOptions): Promise<plans.ReplayPlan>;
export async function planReplay(first: unknown, old?: OldPlanOptions): Promise<plans.ReplayPlan> {
  if (isOfRoute(first)) return routes.planRoute(first);
  if (typeof old !== "object") return plans.planReplay(first as plans.ReplayPlanOptions, basis);
  const [store, options] = storeOf(first, old);
  return plans.planReplay({ ...options, store }, basis);
}

/** Handles the messages of a source again, under the consumer that the policy names. */
export function replay(options: current.ReplayOptions): current.Replay;
/** The same for a route of a declared consumer, which states the handler, format, tenant and schema. */
export function replay<Name extends string>(options: routes.RouteReplayOptions<Name>): current.Replay;
/** @deprecated Use `replay({ store, … })`. */
export function replay(pool: unknown, options: OldReplayOptions): current.Replay;
export function replay(first: unknown, old?: OldReplayOptions): current.Replay {
  if (isOfRoute(first)) return routes.replayRoute(first);
  if (typeof old !== "object") return current.replay(first as current.ReplayOptions, { basis });
  const [store, options] = storeOf(first, old);
  const { protect } = tuned(options.source, { protect: options.inbox?.protect });
  const inbox = { ...inboxOptions(options.inbox ?? {}), protect };
  return current.replay({ ...options, store, inbox }, { basis });
}

type ListOptions = NonNullable<Parameters<typeof runs.listReplays>[1]>;

/** Lists replays, newest first. */
export function listReplays(store: StoreCore, options?: ListOptions): Promise<readonly runs.ReplayRow[]>;
/** @deprecated Pass a store. */
export function listReplays(
  pool: unknown,
  options?: ListOptions & PoolOptions,
): Promise<readonly runs.ReplayRow[]>;
export async function listReplays(
  given: unknown,
  options: ListOptions = {},
): Promise<readonly runs.ReplayRow[]> {
  return runs.listReplays(...storeOf(given, options));
}

/** @deprecated Use `Succession`. */
export interface CaughtUp extends Succession {
  readonly pending: number;
}

/** The options of `retire`. */
export interface RetireOptions extends retiring.RetireOptions, PoolOptions {}

/** Retires a consumer whose successor has applied the same messages. Rejects with `not-caught-up` or `consumer-retired`. */
export function retire(store: Store, options: retiring.RetireOptions): Promise<Succession>;
/** @deprecated Pass a store. */
export function retire(pool: unknown, options: RetireOptions): Promise<CaughtUp>;
export async function retire(given: unknown, old: RetireOptions): Promise<Succession> {
  const [store, options] = storeOf(given, old);
  const found = await retiring.retire(store, options);
  return store === given ? found : withPending(found);
}

/** @deprecated Use `compareSuccessor`. */
export const caughtUp = async (
  pool: unknown,
  options: Pick<RetireOptions, "consumer" | "successor"> & PoolOptions,
): Promise<CaughtUp> => withPending(await retiring.compareSuccessor(...storeOf(pool, options)));

const withPending = (found: Succession): CaughtUp => ({ ...found, pending: found.waiting });

/** @deprecated Use `Decision`. */
export interface RetiredConsumer extends Decider, Pick<Succession, "applied" | "missing"> {
  readonly consumer: string;
  readonly successor: string;
  readonly at: Date;
}

const retiredSql = `
select d.queue as consumer, d.subject ->> 'successor' as successor, d.decided_at as at, d.decided_by as by, d.reason as why,
       (d.subject ->> 'applied')::float8 as applied, (d.subject ->> 'missing')::float8 as missing
  from inbox.decision d where d.kind = 'retire' order by d.queue`;

/** @deprecated Use `admin.decisions`. */
export const retiredConsumers = async (
  pool: unknown,
  options: PoolOptions = {},
): Promise<readonly RetiredConsumer[]> => query(storeOf(pool, options)[0], retiredSql);

/** @deprecated Use `consumer` of the replay's plan. */
export const migrationConsumer: typeof policies.migrationConsumer = policies.migrationConsumer;

/** @deprecated Use `operationId` of the handler's context. */
export const operationId = (
  { of, migration }: Pick<policies.CompensatePolicy, "of" | "migration">,
  message: Identity,
): string => identityDigest(migrationConsumer(of, migration), message);

/** Replays a file of JSON lines. */
export const replayFile = (
  options: Omit<NdjsonOptions, "from" | "checkpoints"> & { readonly from: string },
): sources.ReplaySource => sources.replayFile({ ...ndjsonOptions(options), from: options.from });

/** The options of `replayKafka`. */
export interface ReplayKafkaOptions
  extends WithNames<range.ReplayKafkaOptions, CursorStrategy>, KafkaLimits {}

/** Replays Kafka topics, up to where they end now. Throws `invalid-option`. */
export function replayKafka(options: ReplayKafkaOptions): sources.ReplaySource {
  const { identity, ...rest } = kafkaLimits(options);
  if (isCursor(identity)) return withCursor(rest, identity, (one) => range.replayKafka(one, kafka));
  return range.replayKafka(withFormat<range.ReplayKafkaOptions>({ ...rest, identity }), kafka);
}
