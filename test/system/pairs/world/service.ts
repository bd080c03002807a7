// The consumer of a case, as its team would declare it.
import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";
import {
  byType,
  defineConsumer,
  PermanentError,
  refused,
  retryIn,
  sent,
  type Consumer,
  type ConsumerDefinition,
  type Message,
  type RouteContext,
  type Source,
} from "transactional-inbox";
import type { ArrivedRequest } from "transactional-inbox/http";
import { natsDestination, type DeliveryContext, type Effect } from "transactional-inbox/relay";
import { isAtLeast } from "../../../releases/releases.ts";
import { throughPlainNats } from "../../plain-nats.ts";
import { pageHeader, path, posted } from "../lists/ways.ts";
import { customerWebhooks } from "./customer.ts";
import { eraseFromHandler } from "./erasures.ts";
import { callMs } from "./gate.ts";
import { joinedOn, type JoinedClient } from "./joined-client.ts";
import { letterIn, markerOf, tenant, types, type Letter, type Run } from "./journal.ts";
import { laterPartsOf } from "./later.ts";
import { ownRoutesOf, reminderFor } from "./own-routes.ts";
import { callService } from "./partial-failures.ts";
import { changingKeys } from "./rekey.ts";
import { payoutsOf } from "./settling.ts";
import { takesRefunds } from "./traffic.ts";
import type { World } from "./world.ts";

export const destination = "mail";

/** What a deployment can change. */
export interface Release {
  readonly name: string;
  readonly route: string;
  readonly isBroken: boolean;
  readonly brokenType?: Letter["type"] | undefined;
  readonly takesRefunds: boolean;
  /** Whether its schedules have their second expression. */
  readonly hasMovedTicks?: boolean;
}

export const firstRelease: Release = { name: "shop", route: "orders", isBroken: false, takesRefunds: false };

export type Context = RouteContext<undefined, { mail: unknown; remind: unknown }>;

const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;

const lookUpTenant = async ({ headers, query }: ArrivedRequest) =>
  (await query<{ tenant: string }>("select $1::text as tenant", [headers.get("tenant") ?? tenant])).rows[0];

/** Declares the current release, under its name or the former one. A command's consumer has no `source`. */
export function consumerOf(world: World, name: string, source?: Source): Consumer {
  const { release, features, journal } = world;
  const isRenamed = name !== firstRelease.name;
  const write = (...parts: unknown[]): void => {
    const line = parts.map((part) => (typeof part === "string" ? part : JSON.stringify(part))).join(" ");
    journal.log.push(line);
    journal.note(`log: ${line.slice(0, 300)}`);
  };
  let client: JoinedClient | undefined;
  let pool: Partial<pg.Pool> | undefined;
  async function handler(message: Message, context: Context): Promise<unknown> {
    if (world.hasTroubles && !world.has("effects"))
      await world.services.call(letterIn(message), () => pool?.query?.("select 1"));
    // The recipe of docs/operations/adopting.md.
    const old = isRenamed ? world.operator.formerRoute : undefined;
    const claim = await old?.processInTransaction(context.tx, message, () => undefined);
    if (claim?.outcome === "stored") return retryIn(1_000);
    return claim && claim.outcome !== "applied"
      ? undefined
      : handle(world, { ...release, name, client }, message, context);
  }
  const route = {
    ...Object.assign({}, ...features.map((feature) => feature.route)),
    ...(world.has("kept-parts") && {
      webhook: { ...world.way.route!.webhook, keepHeaders: [pageHeader], keepUrl: { path: true, query: [] } },
    }),
    ...(world.has("lookups") && { webhook: { ...world.way.route!.webhook, principal: lookUpTenant } }),
    ...(source && { source: () => source }),
    formerNames: release.route === firstRelease.route ? [] : [firstRelease.route],
    ...(world.has("history-apply") &&
      !world.has("ignores") && {
        ignore: (message: Message) => letterIn(message).trait === "refund" && !release.takesRefunds,
      }),
    // As in the README.
    handler: world.has("stripe")
      ? byType(Object.fromEntries(types.map((type) => [type, handler])), { others: "ignore" })
      : handler,
  } as ConsumerDefinition["routes"][string];
  if (world.isRequest && isAtLeast(world.job.version, "0.14.0"))
    Object.assign(route, {
      webhook: { ...route.webhook, ignoredStatus: 204, redirectsCommit: world.has("redirects") },
    });
  const own = world.has("own-routes") ? ownRoutesOf(world) : undefined;
  const later = laterPartsOf(world);
  return define({
    ...(Object.assign({}, ...features.map((feature) => feature.consumer)) as object),
    ...(world.has("rekey") && { payloadKeys: changingKeys(world) }),
    name,
    ...(isRenamed && { formerConsumer: firstRelease.name, outbox: { producer: firstRelease.name } }),
    pool: (url: string) => (pool = world.driver.pool(url, world.has("small-pool") ? 3 : 10) as pg.Pool),
    ...(world.has("joined") && { orm: async (pool: unknown) => (client = await joinedOn(pool)) }),
    logger: {
      debug: (...parts) => void journal.log.push(JSON.stringify(parts)),
      info: write,
      warn: write,
      error: write,
    },
    routes: {
      [release.route]: route,
      ...(name !== release.name && !isRenamed && { renamed: { handler } }),
      ...own?.routes,
      ...later.routes,
      ...(world.has("settle") && payoutsOf().routes),
    },
    destinations: {
      ...own?.destinations,
      ...later.destinations,
      ...(world.has("settle") && payoutsOf().destinations),
      ...(world.has("effects") && {
        [destination]: {
          deliver: world.has("plain-nats")
            ? async (effect: Effect, context: DeliveryContext) =>
                receive(world, await throughPlainNats(natsDestination, effect, context))
            : (effect: Effect) => receive(world, effect),
          ...(world.has("sent-history", "resend") && { history: "30d" }),
          ...(world.has("idempotency-window") && { retry: { idempotencyWindowMs: 7_200_000 } }),
          // These troubles last for four hours, and a call that throws may have arrived. Earlier releases always repeat for 23 hours.
          ...(world.has("few-time-out", "rate-limit") &&
            isAtLeast(world.job.version, "0.14.0") && { retry: { idempotencyWindowMs: 23 * 3_600_000 } }),
        },
        ...(world.has("renewal") && { customers: customerWebhooks(world.journal, world.has("lookups")) }),
      }),
      ...(world.has("dead-letters", "letter-headers") && { dead: () => sent() }),
    },
  });
}

/** Books a letter and requests its effect, or fails as the letter and the release say. */
export async function handle(
  world: World,
  release: Release & Pick<Run, "client">,
  message: Message,
  context: Context,
): Promise<unknown> {
  const { journal } = world;
  const { tx, outbox, request } = context;
  const letter = letterIn(message);
  if (message.type !== letter.type && !world.has("idempotency-key"))
    world.oracle.fail("a handler gets the plain type", `${letter.id} has the type ${message.type}`);
  if (
    world.has("kept-parts") &&
    request !== undefined &&
    (request.headers.get(pageHeader) !== letter.id || !request.url.endsWith(path))
  )
    world.oracle.fail("the listed parts of a request are kept", `the request of ${letter.id} lacks one`);
  const isFirst = journal.runsOf(letter).length === 0;
  const run: Run = {
    letter,
    at: journal.note(`handler runs for ${letter.id}`),
    by: "live",
    phase: journal.phase,
    consumer: release.name,
    isFirst,
    request: request && posted.getStore()?.letter.id === letter.id ? posted.getStore()?.request : undefined,
    client: release.client,
  };
  journal.runs.push(run);
  journal.keys.set(letter.key, { tenant: message.tenant, key: message.key, letter });
  if (letter.trait === "faulty") {
    run.end = "failed";
    world.faultyPayload = JSON.stringify(message.json());
    throw new PermanentError(`The address of ${letter.marker} does not exist.`);
  }
  if (release.isBroken) run.end = "broken";
  else if (letter.type === release.brokenType) run.end = "broken type";
  else if (letter.trait === "flaky" ? isFirst : letter.trait === "stubborn" && !world.isMended)
    run.end = "failed";
  // Only a failure after the work shows that the client has joined the transaction.
  if (run.end && world.has("joined")) await world.handler.handle(run, tx, world);
  if (run.end) throw new Error(`The tax service does not know ${letter.marker}.`);
  await callService(world, run);
  await world.gates.handler?.pass();

  if (letter.trait === "erases") await eraseFromHandler(world, letter);
  try {
    const result = await world.handler.handle(run, tx, world);
    // A handler that has erased a customer does not write that customer down again.
    const json = letter.trait === "erases" ? { ...letter, marker: markerOf("john") } : letter;
    const key = world.has("backlog") ? letter.key : undefined;
    if (world.has("effects")) outbox.send({ destination, key, json });
    if (world.has("own-routes")) outbox.send(reminderFor(world, letter, message));
    return result;
  } catch (error) {
    // Drizzle wraps the driver's error.
    const cause = world.has("joined") ? (error as Error).cause : undefined;
    if (/connection/i.test(String(cause ?? error))) run.end = "cut off";
    throw error;
  }
}

/** A mail server that is down refuses some mails for good, and quotes the address. */
async function receive(world: World, effect: Effect) {
  const letter = effect.json() as Letter;
  const { id, marker, version, trait } = letter;
  const { journal } = world;
  if (trait === "refund" && !takesRefunds(world))
    world.oracle.fail("an ignored letter leaves no work", `the effect of ${id} was sent`);
  if (world.hasTroubles) await world.services.call(letter);
  const isDestinationDown = world.failuresDue-- > 0 || world.isDestinationDown;
  const gate = world.gates.destination;
  if (gate) await (isDestinationDown ? sleep(callMs) : gate.pass());
  journal.note(`the destination ${isDestinationDown ? "fails for" : "gets"} ${id}`);
  const error = new Error(`550 <${marker}>: Recipient address rejected`);
  // A refusal would hold its key until someone decides, so a backlog gets none.
  if (isDestinationDown && !gate && version % 2 === 0) return refused(error);
  if (isDestinationDown) throw error;
  journal.effects.add(id);
  const whole = JSON.stringify([effect.digest, effect.key, effect.type, effect.headers, effect.text()]);
  journal.arrivals.push({ id: effect.id, letter, phase: journal.phase, whole });
  return sent();
}
