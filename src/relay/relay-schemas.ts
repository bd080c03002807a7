import { ignore } from "../errors.ts";
import { createLog, namedLogger } from "../observe/log.ts";
import { tour } from "../queue/tour.ts";
import { destinationQueue } from "../store/queue/queue-name.ts";
import { waits } from "../store/queue/waits.ts";
import { withWork } from "../store/queue/with-work.ts";
import { cuttableStore } from "../store/cuttable-store.ts";
import { inTime } from "../store/many-schemas/in-time.ts";
import type { SchemaStores } from "../store/many-schemas/schema-stores.ts";
import type { Store } from "../store/store.ts";
import { within } from "../util/within.ts";
import type { Relay, RelayOptions } from "./create-relay.ts";
import type { RelayLimits } from "./limits.ts";
import { relayLife } from "./relay-life.ts";
import { shareDestination } from "./share-destination.ts";
import { nothingSent, sumHealths, type Healths } from "./sum-healths.ts";

const roundMs = 2_000;
const idleMs = 20_000;
const lastAnswersMs = 2_000;
/** All open relays together ask for work 200 times a second at most. */
const shareOfPollMs = 5;

interface OpenRelay {
  readonly relay: Relay;
  readonly cut: () => void;
}

/** Sends the effects of many schemas. Each has an ordinary relay of its own while it has effects. */
export function relaySchemas(
  limits: RelayLimits,
  options: RelayOptions & { readonly store: SchemaStores },
  create: (limits: RelayLimits, options: RelayOptions) => Relay,
): Relay {
  const { store: stores, stopTimeoutMs = 10_000 } = options;
  const log = createLog(options.logger);
  const shared = Object.entries(options.destinations ?? {}).map(([name, given]) =>
    shareDestination(name, given),
  );
  const destinations = Object.fromEntries(shared.map(({ name, destination }) => [name, destination]));
  const queues = Object.keys(destinations).map(destinationQueue);
  const open = new Map<string, OpenRelay>();
  const ownLimits: RelayLimits = {
    ...limits,
    get pollMs() {
      return Math.max(limits.pollMs, shareOfPollMs * open.size);
    },
  };
  /** Of the relays that are closed by now. */
  let past: Healths = {};
  const stopping = new AbortController();
  let touring: Promise<void> = Promise.resolve();

  function relayOf(schema: string): OpenRelay {
    const { store, cut } = cuttableStore(stores.storeOf(schema));
    const logger = namedLogger(log, schema);
    return { relay: create(ownLimits, { ...options, store, destinations, logger }), cut };
  }
  // Checks the options now, and not with the first effect.
  relayOf(stores.home.schema);

  /** Opens the relay of a schema that has effects, and closes it when it has had none for a while. */
  async function visit(schema: string): Promise<void> {
    const store = inTime(stores.storeOf(schema));
    const known = open.get(schema);
    if (known !== undefined) {
      // Otherwise it would look as if nobody worked on what waits.
      if (isIdle(known.relay) && !(await anyWaits(store))) await close(schema, known);
    } else if ((await withWork(store, queues, false)).length > 0 && !stopping.signal.aborted) {
      const one = relayOf(schema);
      open.set(schema, one);
      await one.relay.start().catch((error: unknown) => {
        open.delete(schema);
        throw error;
      });
    }
  }

  const anyWaits = async (store: Store): Promise<boolean> =>
    (await Promise.all(queues.map((queue) => waits(store, queue)))).includes(true);

  async function close(schema: string, { relay, cut }: OpenRelay): Promise<void> {
    const closed = relay.stop().catch(ignore);
    if (!(await within(closed, stopTimeoutMs + lastAnswersMs))) cut();
    await within(closed, lastAnswersMs);
    open.delete(schema);
    past = sumHealths([past, countsOf(relay.health())]);
  }

  async function start(): Promise<void> {
    await stores.list();
    touring = tour({ stores, roundMs, begin: () => Promise.resolve(), visit }, stopping.signal);
  }

  async function stop(): Promise<void> {
    stopping.abort();
    await touring;
    await Promise.all([...open].map(([schema, one]) => close(schema, one)));
    for (const { close: closeIt } of shared) await closeIt().catch(ignore);
  }

  return {
    ...relayLife({
      start,
      stop,
      stores: async () => (await stores.list()).map(stores.storeOf),
      destinations: Object.keys(destinations),
    }),
    wake() {
      for (const { relay } of open.values()) relay.wake();
    },
    health() {
      const all = sumHealths([past, ...[...open.values()].map(({ relay }) => relay.health())]);
      return Object.fromEntries(shared.map(({ name }) => [name, all[name] ?? nothingSent]));
    },
  };
}

const isIdle = (relay: Relay): boolean =>
  Object.values(relay.health()).every(
    ({ inHand, lastSentMs = Infinity }) => inHand === 0 && lastSentMs > idleMs,
  );

/** What remains of a relay that is closed. */
const countsOf = (healths: Healths): Healths =>
  Object.fromEntries(
    Object.entries(healths).map(([name, { sent, failed, lastSentMs }]) => [
      name,
      { ...nothingSent, sent, failed, lastSentMs },
    ]),
  );
