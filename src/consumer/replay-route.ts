import { ignore, InboxError, invalidOption } from "../errors.ts";
import type { Handler } from "../inbox/handler.ts";
import { showValue } from "../util/show-value.ts";
import type { ReplayHandler } from "../operate/replay/handler-effects.ts";
import { planReplay, type ReplayPlan } from "../operate/replay/plan-replay.ts";
import { replayTarget } from "../operate/replay/policy.ts";
import { ReplayCounter } from "../operate/replay/replay-counts.ts";
import type { ReplaySource } from "../operate/replay/replay-source.ts";
import { replay, type Replay, type ReplayOptions } from "../operate/replay/replay.ts";
import { storedBodies } from "../operate/replay/stored-bodies.ts";
import {
  aFlag,
  aFunction,
  anything,
  aText,
  aWholeNumber,
  checkOptions,
  mustBe,
  required,
  type OptionRules,
} from "../util/options/option-rules.ts";
import { isSchemaStores } from "../store/many-schemas/schema-stores.ts";
import { readSources } from "../store/queue/read-bodies.ts";
import { historyFor, type FromHistory, type RouteInSchema } from "./replay-history.ts";
import { isConsumer, openPartsOf, type Consumer } from "./define-consumer.ts";
import type { OpenRoute } from "./open-route.ts";
import type { ForSource } from "./route-definition.ts";
import { openRouteOf } from "./route.ts";

/** What a replay of a declared consumer reads. */
export interface RouteReplayPlanOptions<Name extends string = string> extends Pick<
  ReplayOptions,
  "policy" | "allowMissingTenant"
> {
  /** The original consumer, or the one that the replay builds. */
  readonly consumer: Consumer<Name>;
  /** The route that gives the replay its handler, validation, format and tenant. */
  readonly route: NoInfer<Name>;
  /** With a function as the consumer's `schema`: the schema to replay in. Messages of other schemas are left out. */
  readonly schema?: string | undefined;
  /**
   * `(route) => replayFile({ ...route, from })`, or the like for `replayKafka`. It is read twice. `{ stored: "archive" }` reads the route's
   * messages that the consumer `archive` has stored, and with `quarantined` also those in its quarantine. `{ history: true }` reads
   * the route's history in the original consumer, and `{ history: { from, until, type } }` reads a part of it.
   */
  readonly source: ((route: ForSource) => ReplaySource) | StoredFor | FromHistory;
  /** Goes on although the replay may miss a decision, or messages that the history lacks. Read the cases in its refusal first. Default false. */
  readonly allowDoubts?: boolean | undefined;
  /** Goes on although some messages have no schema, such as those of a tenant that you have removed. They are left out. Default false. */
  readonly allowMissingSchema?: boolean | undefined;
  /** Takes the warnings of a plan. Default: the consumer's log. */
  readonly onWarning?: ((text: string) => void) | undefined;
}

interface StoredFor {
  /** The consumer whose stored messages are read, such as an archive. */
  readonly stored: string;
  /** Whether to read its messages in quarantine too. Default false. */
  readonly quarantined?: boolean | undefined;
}

/** The options of `replay` for a declared consumer. */
export interface RouteReplayOptions<Name extends string = string>
  extends
    Omit<RouteReplayPlanOptions<Name>, "onWarning">,
    Pick<ReplayOptions, "by" | "why" | "messagesPerSecond" | "fromStart"> {
  /** Takes the place of the route's handler, for example to book only a difference. Required if `consumer` is the original. */
  readonly handler?: ReplayHandler | undefined;
  /** Gives the messages to the original's own handler a second time. Set it only if you have removed what that wrote. Default false. */
  readonly allowSameHandler?: boolean | undefined;
}

const commonRules: OptionRules<Omit<RouteReplayPlanOptions, "onWarning">> = {
  consumer: required(mustBe("a consumer that defineConsumer has made", isConsumer)),
  route: anything,
  schema: aText,
  policy: anything,
  source: anything,
  allowDoubts: aFlag,
  allowMissingSchema: aFlag,
  allowMissingTenant: aFlag,
};

/** What `planReplay` and `replay` need, taken from the route. */
export interface OpenReplay {
  readonly options: Omit<ReplayOptions, "by" | "why">;
  readonly warn: (text: string) => void;
  /** Where it stops reading, if its source is the history. */
  readonly until: Date | undefined;
}

/** Opens the consumer for a replay. Rejects with `invalid-option` or `replay-refused`. */
export async function openReplay(
  given: RouteReplayPlanOptions & Pick<RouteReplayOptions, "handler">,
): Promise<OpenReplay> {
  const { consumer, policy, source: make, handler, allowDoubts, allowMissingSchema } = given;
  const target = replayTarget(policy);
  const name = showValue(consumer.name);
  const isOwn = consumer.name === target.consumer;
  if (consumer.name !== target.of && !isOwn)
    throw invalidOption(
      `The module declares ${name}, which is neither the original nor the consumer that the replay builds.`,
    );
  if (handler !== undefined && isOwn)
    throw invalidOption(
      `The replay runs as ${name}, whose messages must reach its own handler. Give no other handler.`,
    );
  const route = await openRouteOf(consumer.route(given.route));
  const { store: all, log, routes, checkIdentities } = await openPartsOf(consumer);
  await checkIdentities();
  const store = await consumer.store(given.schema);
  if (isSchemaStores(all) && store === all.home)
    throw invalidOption(`${name} has many schemas. Name the schema of a tenant for the replay.`);
  const home = isSchemaStores(all) ? { store: all.home, others: await all.list() } : undefined;
  const warn = given.onWarning ?? ((text: string) => log.warn(text));
  const parts = { route, routes: [...routes.values()], store, home, warn };
  const isHistory = typeof make === "object" && make !== null && "history" in make;
  const source: ReplaySource & { readonly until?: Date } =
    typeof make === "function"
      ? formatted(route, make)
      : isHistory
        ? await historyFor(make, { ...parts, target, handler, isOwn, allowDoubts })
        : await storedFor(make, parts);
  // Nobody has said that another handler may run twice. A correction must also reach the versions that later ones have replaced.
  const byIds =
    isHistory && !isOwn && (target.kind === "compensate" || route.options.protect?.kind !== "versions");
  return {
    options: {
      store,
      policy,
      source: ofRoute(route.name, source),
      handler: handler === undefined ? route.handler : route.bind(handler as Handler),
      inbox: {
        ...route.options,
        ...(byIds && { protect: undefined }),
        route: {
          ...route.options.route,
          // Another handler may take types that the route's own ignores.
          ...(handler !== undefined && { handler }),
          // The original's history has these messages already.
          ...(!isOwn && { historyMs: undefined }),
          isIdempotent: handler === undefined && route.options.protect?.kind === "idempotent",
          deadLetters: undefined,
        },
      },
      home,
      allowDoubts,
      allowMissingSchema,
      allowMissingTenant: given.allowMissingTenant,
    },
    warn,
    until: source.until,
  };
}

/** `planReplay` for a declared consumer. */
export async function planRoute(given: RouteReplayPlanOptions): Promise<ReplayPlan> {
  checkOptions("planReplay: ", given, { ...commonRules, onWarning: aFunction });
  const { options, warn } = await openReplay(given);
  return planReplay({ ...options, onWarning: warn });
}

/** `replay` for a declared consumer. */
export function replayRoute(given: RouteReplayOptions): Replay {
  checkOptions("replay: ", given, {
    ...commonRules,
    handler: anything,
    allowSameHandler: aFlag,
    by: anything,
    why: anything,
    messagesPerSecond: aWholeNumber(1, 1_000_000),
    fromStart: aFlag,
  });
  const { by, why, messagesPerSecond, fromStart } = given;
  let running: Replay | undefined;
  const starting = openToRun(given).then(
    ({ options }) => (running = replay({ ...options, by, why, messagesPerSecond, fromStart })),
  );
  const finished = starting.then((one) => one.finished);
  finished.catch(ignore);
  const stop: Replay["stop"] = async () => (await starting).stop();
  const counts: Replay["counts"] = () => running?.counts() ?? new ReplayCounter().counts();
  return { finished, stop, counts, [Symbol.asyncDispose]: async () => void (await stop()) };
}

async function openToRun(given: RouteReplayOptions): Promise<OpenReplay> {
  const { consumer, policy, handler, allowSameHandler } = given;
  if (consumer.name === replayTarget(policy).of && handler === undefined && allowSameHandler !== true)
    throw new InboxError(
      "replay-refused",
      `The handler of ${showValue(consumer.name)} would get these messages a second time, and double what it has booked. Give another ` +
        "handler. If you have removed what it wrote, set allowSameHandler.",
    );
  return openReplay(given);
}

/** The route checks that each source reads with its format and tenant. */
const formatted = (route: OpenRoute, make: (route: ForSource) => ReplaySource): ReplaySource => ({
  name: make({ identity: route.format!, tenant: route.definition.tenant }).name,
  open: (place) => route.makeSource((own) => make(own).open(place)),
});

/** Two routes may replay the same source under one name, and neither must continue where the other has stopped. */
const ofRoute = (route: string, source: ReplaySource): ReplaySource => ({
  name: `${source.name} for ${route}`,
  open: ({ checkpoints, ...place }) =>
    source.open({
      ...place,
      checkpoints: {
        load: (key) => checkpoints.load(`${route}:${key}`),
        save: (key, value) => checkpoints.save(`${route}:${key}`, value),
      },
    }),
});

interface StoredParts extends RouteInSchema, Pick<OpenReplay, "warn"> {
  readonly routes: readonly OpenRoute[];
}

/** Reads only the messages that carry one of the route's names. */
async function storedFor(
  given: StoredFor,
  { route, routes, store, home, warn }: StoredParts,
): Promise<ReplaySource> {
  if (typeof given?.stored !== "string")
    throw invalidOption(
      'source must be a function such as (route) => replayFile({ ...route, from }), { history: true } or { stored: "archive" }.',
    );
  checkOptions("source.", given, { stored: aText, quarantined: aFlag });
  const range = { consumer: given.stored, quarantined: given.quarantined };
  const found = [...(await readSources(store, range)), ...(home ? await readSources(home.store, range) : [])];
  const stray = found.find((source) => !routes.some(({ names }) => names.includes(source)));
  if (stray !== undefined)
    throw new InboxError(
      "replay-refused",
      `${showValue(given.stored)} has stored messages under the name ${showValue(stray, 256)}, which no route has. If they belong to this ` +
        `route, give it formerNames: ${JSON.stringify([...route.names, stray])}.`,
    );
  for (const other of routes)
    if (other !== route && other.names.some((source) => found.includes(source)))
      warn(
        `${showValue(given.stored)} also has messages of the route ${other.name}. This replay leaves them out, so replay that route too.`,
      );
  return {
    name: `stored:${given.stored}`,
    open: () =>
      storedBodies({ ...range, store, home, sources: route.names, aliases: route.format?.producerAliases }),
  };
}
