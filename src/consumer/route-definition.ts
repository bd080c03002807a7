import type { ofRoute, ReceiverRoute } from "../webhooks/receiver-route.ts";
import type { WebhookOptions } from "../webhooks/http-options.ts";
import type { HttpReceiver } from "../webhooks/receiver.ts";
import type { VerifyOption } from "../webhooks/verify/verify.ts";
import type { HandlerContext } from "../inbox/handler.ts";
import type { DataOf } from "../inbox/given.ts";
import type { InboxOptions } from "../inbox/options.ts";
import type { RunOptions } from "../inbox/run/run.ts";
import type { Source } from "../inbox/source.ts";
import type { Format } from "../message/formats/format.ts";
import type { FormatChoice } from "../message/formats/formats.ts";
import type { Message } from "../message/message.ts";
import type { DbOf } from "../orm/db-of.ts";
import type { DeadLetters } from "./dead-letters.ts";
import type { Addressed, EffectsOf, RouteOutbox } from "./destination-definition.ts";
import type { RouteIdentity } from "./identity/route-identity.ts";
import type { Schedule } from "./schedules/schedule-option.ts";
import type { Setup } from "./setup.ts";

/** What a route's handler gets besides its message. `Orm`: the type of your ORM. `Bodies`: each destination or its schema, by name. */
export type RouteContext<Orm = undefined, Bodies = object> = ContextOfRoute<DbOf<Orm>, EffectsOf<Bodies>>;

/** The same by the effects themselves, so that a handler which knows only some of the destinations fits. */
export interface ContextOfRoute<Db, Effects extends Addressed> extends Omit<HandlerContext<Db>, "outbox"> {
  /** Requests effects for the consumer's destinations. They are sent once the transaction has committed. */
  readonly outbox: RouteOutbox<Effects>;
  /** The request, if the message came by webhook. Its body has been read. It has only the parts that the route stores: see `keepHeaders` and `keepUrl`. */
  readonly request?: Request;
}

/**
 * Handles one message of a route: `RouteHandler<typeof Payment, typeof db, typeof destinations>`. Only a handler in another file needs it.
 * `Data`: a schema, or the type of a sender's event, such as `Stripe.InvoicePaidEvent`.
 */
export type RouteHandler<Data = unknown, Orm = undefined, Bodies = object> = (
  message: Message<DataOf<Data>>,
  context: RouteContext<Orm, Bodies>,
) => unknown;

/** The options that a route gives to its source. Pass them on: `rabbitmq({ ...route, client, queue })`. */
export interface ForSource {
  /** The route's `format`. */
  readonly identity: Format;
  /** The route's `tenant`. */
  readonly tenant: string | undefined;
}

/**
 * Makes the source of a route. It is called when the route starts, and never by an import or by a command that reads no broker. While a
 * service cannot start the source, it calls this again for each try, after it has called what the last try passed to `onClose`.
 */
export type MakeSource = (route: ForSource, setup: Setup) => Source | Promise<Source>;

/** The options that a route gives to a receiver. Pass them on: `pubsubPush({ ...route, verify })`. */
export interface ForReceiver extends ForSource {
  /** Leads the receiver's messages to the route's handler. */
  readonly [ofRoute]: ReceiverRoute;
}

/** How a route takes HTTP requests. */
export interface Webhook extends WebhookOptions {
  /** Where `start` serves it. Default: `/webhooks/` and the route's name. */
  readonly path?: string | undefined;
  /** How to check that a request is genuine. `false`: a proxy in front has checked it. Required, unless you give a sender, `principal` or `receiver`. */
  readonly verify?: VerifyOption | undefined;
  /** Makes another kind of receiver, such as `(route) => pubsubPush({ ...route, verify })`. Give no other option than `path`, `keepHeaders` and `keepUrl` then. */
  readonly receiver?: ((route: ForReceiver) => HttpReceiver) | undefined;
}

/** A webhook that a sender has made, as in `stripe({ secret })`. It brings the route's `format`. `Event`: the type of `message.data`. */
export interface SenderWebhook<Event = unknown> extends Webhook {
  /** Only carries the type of the events. It has no value. */
  readonly "~event"?: Event;
}

/** The options of a consumer that a route can replace for itself. */
export type RouteOverrides = Pick<
  InboxOptions,
  | "handlerVersion"
  | "protect"
  | "keepResults"
  | "retry"
  | "order"
  | "isolation"
  | "handlerTimeoutMs"
  | "lanes"
>;

/**
 * The type of `db` where TypeScript cannot know it. It checks a call such as `byType(…)` before a function `orm` whose parameter has no
 * type. Write `orm: (pool: pg.Pool) => drizzle(pool)`.
 */
// eslint-disable-next-line @typescript-eslint/no-empty-object-type -- every ORM must fit, and only the name matters
interface UnknownUntilYouAnnotateTheParameterOfOrm {}

/** `Orm` is `never` until TypeScript has inferred it. Until then any handler fits a route, and the second check decides. */
type DbOrHint<Orm> = [Orm] extends [never] ? UnknownUntilYouAnnotateTheParameterOfOrm : DbOf<Orm>;

/** One way by which messages reach a handler. Without a `source`, a `webhook` or a `schedule`, it gets its messages from files or from your code. */
export interface RouteDefinition<Schema = unknown, Orm = undefined, Bodies = object>
  extends RouteOverrides, Pick<RunOptions, "mode" | "maxInHand" | "maxInHandBytes" | "kept"> {
  /** Makes the source that reads a broker: `(route) => rabbitmq({ ...route, client, queue })`. */
  readonly source?: MakeSource | undefined;
  /** Takes the messages as HTTP requests: `stripe({ secret })` or another sender of `transactional-inbox/senders`, or options of your own. */
  readonly webhook?: Webhook | undefined;
  /**
   * Gives the route a message, called a tick, at each time of a cron expression: `"0 2 * * *"` in UTC, or `{ cron, timeZone, missed }`.
   * Each tick commits once, and ticks run one at a time, in order. See docs/advanced/schedules.md. Default: none.
   *
   * @remarks
   * `start` and `runDue` store the ticks, by PostgreSQL's clock. A new schedule begins with its next tick. A tick that fails holds up the
   * later ones while it is retried, but not once it is in quarantine. So `retry.maxOutageMs` is 0, unless the route itself states it.
   *
   * A changed expression begins with its next tick too, after the ticks that the old one has missed. If both have one time of day, the
   * date of the change gets exactly one tick. During a rollout, the expression of the process that has started last holds, for as long as
   * that process runs.
   *
   * If you remove the option and add it again later, the time in between counts as downtime, unless an operator has ended the schedule.
   * A consumer cannot have a schedule if it has many schemas, or a version in its name, such as `billing@2`.
   */
  readonly schedule?: string | Schedule | undefined;
  /**
   * Says where each message has its id, which decides what a duplicate is, and where it has its key, type and tenant. Required for a
   * webhook without a sender, and for the built-in sources. `"idempotency-key"` is for requests to your own API.
   */
  readonly format?: FormatChoice | "idempotency-key" | undefined;
  /**
   * `"parallel"`: messages without a key may run at the same time, in any order. Messages with a key still run one at a time.
   * Default: they run one at a time for each tenant, across replicas, if they come from a source, were stored, or lack the key that the
   * format names. Other requests and calls run as they arrive.
   *
   * @remarks
   * A message without a key that fails does not hold up the others. Kafka differs: records without a key run one at a time for each
   * partition, and while one is retried, the later ones wait. They continue if it goes to quarantine, or if its handler returns `retryIn`.
   * A Pub/Sub subscription with message ordering counts as one partition.
   */
  readonly keyless?: "parallel" | undefined;
  /**
   * Accepts a change of what decides a duplicate, by the old values: `{ producer: "payments" }`. Copy it from the error `identity-changed`.
   * Duplicates of earlier messages are then applied again. See docs/identity.md. Default: such a change is refused while old ids are kept.
   */
  readonly acceptChangeFrom?: RouteIdentity | undefined;
  /** The tenant of all its messages. If it differs between messages, give the format `tenantFrom` instead. Default: none. */
  readonly tenant?: string | undefined;
  /**
   * Return true for a copy that this route must acknowledge without handling it, such as an event in another API version. Its id stays
   * free for another copy. It runs before `validate`, and must not be asynchronous. See docs/advanced/ignored-copies.md.
   *
   * @remarks
   * If it throws, or returns anything but `true` or `false`, the message goes to quarantine.
   *
   * An ignored message does not have to fit `validate`, and is never a conflict. Its outcome is `applied` the first time, and `duplicate`
   * after that, or if its id is already known. The metrics count it in the same way, and so do `applied`, `perSecond` and `perMinute` in
   * `inbox status --json`. The status and the console mark "last applied" as ignored if no handler took a message in that minute.
   *
   * `inbox reconcile` counts it as applied, unless another route has failed on the same message. The view `inbox.seen` lists it with the
   * handler version `(ignored)`, and that row is kept as long as any id.
   */
  readonly ignore?: ((message: Message) => boolean) | undefined;
  /**
   * `false`: no event needs both this route's handler and that of another route with its producer. Default: two such routes are refused
   * if their handlers differ, because an event is applied only once.
   */
  readonly sharesEvents?: false | undefined;
  /**
   * Whether `handler` and `ignore` get the plain id, key, type, producer and headers if the producer has encoded them as JSON, as Debezium
   * Server does. Before you change it for a live route, see docs/sources/formats.md. Default: false, with a warning if such a value arrives.
   *
   * @remarks
   * If your handler decodes the values itself, set it to `false` to stop the warning. With `true`, a header that is `null` is left out. A
   * tenant is never decoded, but its plain value is in `message.headers`.
   *
   * Two things need no option. `byType` finds the handler of an encoded type, unless you call it from a function of your own, or its
   * `others` is a function. Formats also decode a time, and an id with `idRule: "uuid"`.
   *
   * Ids and keys are stored as they arrived, so replicas with and without the option recognize each other's duplicates. `schema`, `around`
   * and `inbox reconcile` use the stored form, and searches also find the plain value. To erase or decide by a plain value, pass `--module`,
   * or use `consumer.store()`. Otherwise an erasure only counts those messages, and is not complete.
   */
  readonly decodeJsonValues?: boolean | undefined;
  /**
   * Keeps each message that the route applies or ignores for this long, such as `"30d"`. It cannot be longer than the consumer's
   * `retention`. See docs/operations/history.md. Default: no history, because payloads may hold personal data.
   */
  readonly history?: string | undefined;
  /** Headers to keep in the history although their names look secret, such as `["x-token-symbol"]`. A replay that reads another such header fails with `not-stored`. Default: none. */
  readonly notSecret?: readonly string[] | undefined;
  /**
   * The destination that gets an effect for each message that this route gives up on, or `{ destination, codes, headers }`. The effect commits with the
   * entry in quarantine. See docs/advanced/dead-letters.md. Default: none.
   */
  readonly deadLetters?: string | DeadLetters | undefined;
  /** A Standard Schema (Zod, Valibot, ArkType, …) for the payload's JSON. `message.data` is the result. Other payloads go to quarantine. */
  readonly validate?: Schema;
  /** Applies a new message, in the transaction that stores its id. `{ handleBatch }` gets several messages at once. */
  readonly handler:
    | ((
        message: Message<DataOf<Schema>>,
        context: ContextOfRoute<DbOrHint<Orm>, EffectsOf<Bodies>>,
      ) => unknown)
    | ([Orm] extends [never] ? object : never)
    | {
        readonly handleBatch: (
          messages: readonly Message<DataOf<Schema>>[],
          context: RouteContext<Orm, Bodies>,
        ) => unknown;
      };
  /**
   * `own`: each message has a transaction of its own. `shared`: messages that wait share one, which is faster for a quick handler, and
   * slower for a handler that waits, as for an API. `auto`: they share one if that cannot change the result. See
   * docs/advanced/transactions.md. Default `own`, or `shared` for `handleBatch`.
   *
   * @remarks
   * With `auto`, a returned statement may share a transaction only if all of this is true:
   * - It is a single `insert`, `update`, `delete`, `merge` or `select`, without `skip locked` or `nowait`, at `read committed`.
   * - Its tables, including those that a cascade reaches, are ordinary or partitioned. None has a trigger, a rule, row-level security, a
   *   deferrable constraint, a `not valid` foreign key, or a column of a domain or composite type.
   * - It calls only built-in functions that are immutable or harmless, such as `nextval` and `gen_random_uuid`. That includes its tables'
   *   defaults, checks and indexes. `set_config`, `current_setting`, `pg_notify` and advisory locks are not harmless.
   * - It does not use the transaction's time, not even through a default of `now()` or a parameter such as `"today"`.
   * - The handler has at most 64 different statements, of up to 20,000 characters each.
   *
   * The inbox checks each message's statements, and checks the tables again before each shared commit. If a statement does not qualify, the
   * handler runs again in its own transaction, without using an attempt. The check misses two differences: a statement that reads the inbox's
   * tables sees the other messages' ids, and one that casts the text `now` from a column to a time gets the start of the shared transaction.
   *
   * Sharing always has these side effects:
   * - Logical replication and `xmin` show one transaction for many messages.
   * - If one message fails, the other handlers of its transaction run again, which leaves larger gaps in your sequences.
   * - Rows stay locked until the commit, which `maxTransactionMs` limits.
   * - A shared transaction does not wait for keys. Messages whose keys are held follow later, in order.
   * - After it has met a locked row, the inbox puts fewer messages together for up to 30 seconds. Meanwhile, the route's shared
   *   transactions may wait for each other on an advisory lock.
   * - Webhooks wait for one of the route's lanes, so they suffer most from a slow handler.
   */
  readonly transactions?: "own" | "shared" | "auto" | undefined;
  /**
   * The names under which earlier versions of your program stored this route's messages, oldest first, such as `rabbitmq:payments`. The
   * route handles those messages too. It stores new messages under the oldest name, so that you can roll back. A webhook without a `path` is also served at each former `/webhooks/NAME`.
   */
  readonly formerNames?: readonly string[] | undefined;
}
