import { ignore, InboxError } from "../errors.ts";
import { createLog, namedLogger } from "../observe/log.ts";
import { Poller } from "../queue/poller.ts";
import { cuttableStore, type CuttableStore } from "../store/cuttable-store.ts";
import { onRequest } from "../store/effects/requests.ts";
import { findSchemas } from "../store/many-schemas/find-schemas.ts";
import { homeName, type SchemaStores } from "../store/many-schemas/schema-stores.ts";
import { doesNotAnswer } from "../store/many-schemas/silent-schemas.ts";
import type { Backlog } from "../store/queue/backlog.ts";
import type { Store } from "../store/store.ts";
import { within } from "../util/within.ts";
import type { Relay, RelayOptions, WatchedRelayOptions } from "./create-relay.ts";
import { withProblem } from "./destination-health.ts";
import { watchLiftedPauses } from "./lifted-pauses.ts";
import type { RelayLimits } from "./limits.ts";
import { relayLife } from "./relay-life.ts";
import { RelayOnce } from "./relay-once.ts";
import { relayParts } from "./relay-parts.ts";
import { SchemaRelay } from "./schema-relay.ts";
import { shareDestination } from "./share-destination.ts";
import { sumHealths } from "./sum-healths.ts";

const scanMs = 2_000;
const lastAnswersMs = 2_000;

/** Sends the effects of many schemas. One poller finds those that have any. */
export function relaySchemas(
  limits: RelayLimits,
  options: WatchedRelayOptions,
  tenants: SchemaStores,
): Relay {
  // The home schema has the dead letters of messages that belong to no other schema.
  const stores: SchemaStores = {
    ...tenants,
    list: async () => [...(await tenants.list()), ...(await findSchemas(tenants.driver, homeName))],
    has: async (schema) => schema === homeName || tenants.has(schema),
  };
  const log = createLog(options.logger, stores.home.sealer.seals);
  const shared = Object.entries(options.destinations).map(([name, given]) => shareDestination(name, given));
  const destinations = Object.fromEntries(shared.map(({ name, destination }) => [name, destination]));
  const asked = new Map(shared.map(({ name }) => [name, { until: 0 }]));
  // Checks the options now, and not with the first effect. It never starts.
  const blank = relayParts(limits, { ...options, destinations }, { store: stores.home });
  /** Those that had effects. */
  const relays = new Map<string, CuttableStore & { readonly relay: SchemaRelay }>();
  /** Why the last look failed, for schemas that have no relay to report it. */
  const unseen = new Map<string, string>();
  const workers = () => [...relays.values()].flatMap(({ relay }) => relay.parts.workers);
  const endLiftedPauses = watchLiftedPauses(blank.context, asked, workers);
  const stopping = new AbortController();
  const poller = new Poller({ stores, queues: blank.queues, scanMs, begin, visit, failed }, stopping.signal);
  const all = async (): Promise<readonly Store[]> => (await stores.list()).map(stores.storeOf);
  const loggerOf = (schema: string): RelayOptions["logger"] => namedLogger(log, schema);
  const calls = new RelayOnce({ limits, options, stores: all, loggerOf });
  let listed = new Set<string>();
  let stopListening: () => void = ignore;
  let polling: Promise<void> = Promise.resolve();

  /** A schema that was dropped is not an outage. */
  function begin(schemas: readonly string[]): void {
    endLiftedPauses();
    listed = new Set(schemas);
    for (const [schema, { relay }] of relays) if (!listed.has(schema)) relay.parts.context.watch.forget();
    for (const schema of unseen.keys()) if (!listed.has(schema)) unseen.delete(schema);
  }

  async function visit(schema: string, backlogs: readonly Backlog[]): Promise<void> {
    unseen.delete(schema);
    void options.outage.answered();
    if (!relays.has(schema)) {
      if (backlogs.every(({ dueInMs }) => dueInMs === undefined)) return;
      const cuttable = cuttableStore(stores.storeOf(schema));
      const own = { ...options, destinations, logger: loggerOf(schema) };
      const parts = relayParts(limits, own, { store: cuttable.store, asked });
      relays.set(schema, { ...cuttable, relay: new SchemaRelay(parts) });
    }
    const { relay, mend } = relays.get(schema)!;
    mend();
    await relay.visit(backlogs);
    if (relay.isBusy) poller.lookIn(schema, limits.pollMs);
  }

  function failed(schema: string, error: unknown): void {
    const known = relays.get(schema);
    const text = `Could not look for effects in schema "${schema}": ${log.textOf(error)}`;
    if (known === undefined) {
      unseen.set(schema, text);
      return void options.outage.failed(error, schema).then(() => {
        if (options.outage.problem === undefined) log.repeated("warn", "look", text);
      });
    }
    // Its statements may hang, and other schemas need their connections.
    known.cut();
    known.relay.parts.context.watch.failed(new InboxError("store-unavailable", text, { cause: error }));
  }

  function health(): ReturnType<Relay["health"]> {
    const sums = sumHealths([
      blank.health(),
      calls.health(),
      ...[...relays.values()].map(({ relay }) => relay.parts.health()),
    ]);
    // It may have effects that no look has seen.
    const [silent] = stores.silent();
    const [failure] = unseen.values();
    const problem = silent === undefined ? failure : doesNotAnswer(silent).message;
    return Object.fromEntries(Object.entries(sums).map(([name, sum]) => [name, withProblem(sum, problem)]));
  }

  async function start(): Promise<void> {
    await stores.list();
    polling = poller.run();
    stopListening = onRequest((schema, destination) => {
      if (listed.has(schema) && asked.has(destination)) poller.lookIn(schema, limits.pollMs);
    });
  }

  async function stop(): Promise<void> {
    stopping.abort();
    stopListening();
    await polling;
    const stopped = Promise.all([...relays.values()].map(({ relay }) => relay.stop().catch(ignore)));
    if (!(await within(stopped, blank.stopTimeoutMs + lastAnswersMs)))
      for (const { cut } of relays.values()) cut();
    await within(stopped, lastAnswersMs);
    for (const { close } of shared) await close().catch(ignore);
  }

  return {
    ...relayLife({
      start,
      stop,
      once: calls.send,
      stores: all,
      queues: blank.queues,
      outage: options.outage,
    }),
    hurry: () => workers().forEach((worker) => worker.hurry()),
    health,
  };
}
