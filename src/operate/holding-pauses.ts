import { showValue } from "../util/show-value.ts";
import type { StoreCore } from "../store/connection.ts";
import { routeOf } from "../store/history/history-row.ts";
import { detourIn } from "../store/many-schemas/detour-name.ts";
import { homeOf, tenantsOf } from "../store/many-schemas/home.ts";
import { inTime } from "../store/many-schemas/in-time.ts";
import { homeName } from "../store/many-schemas/schema-stores.ts";
import { listPausedParts, partName, type Pausable, type PausedPart } from "../store/queue/part-pauses.ts";
import { listPaused } from "../store/queue/pauses.ts";
import { queueOf, type QueueFilter } from "../store/queue/queue-name.ts";
import { readRouteNames } from "../store/queue/route-names.ts";

/** The pause of a consumer, a route or a destination that a message or an effect waits for. */
export interface HoldingPause extends PausedPart {
  /** The schema in which it was paused. With many schemas, a pause in `inbox` holds for all. */
  readonly schema: string;
}

/** Returns the pauses that a message or an effect waits for. */
export type PausesOf = (row: Pausable & { readonly source?: string | undefined }) => readonly HoldingPause[];

const pausesIn = async (store: StoreCore): Promise<readonly HoldingPause[]> =>
  [...(await listPaused(store)), ...(await listPausedParts(store))].map((one) => ({
    ...one,
    schema: store.schema,
  }));

/** Another schema may be locked, or closed to this role. That must not hide what this schema knows. */
const pausesElsewhere = (store: StoreCore): Promise<readonly HoldingPause[]> =>
  pausesIn(inTime(store)).catch(() => []);

/** Reads the pauses that hold for a consumer or a destination, in whichever schema they were decided. */
export async function holdingPauses(store: StoreCore, queue: QueueFilter): Promise<PausesOf> {
  const detour = store.schema === homeName ? detourIn(queue.consumer ?? "") : undefined;
  const isDetour = detour !== undefined && (await tenantsOf(store, detour.consumer)).includes(detour.schema);
  const other = isDetour ? { ...store, schema: detour.schema } : (await homeOf(store, queue.consumer))?.store;
  const all = [...(await pausesIn(store)), ...(other === undefined ? [] : await pausesElsewhere(other))];
  const own = all.filter((one) => queueOf(one) === (isDetour ? detour.consumer : queueOf(queue)));
  if (own.every(({ route }) => route === undefined)) return () => own;
  const names = await readRouteNames(store);
  return ({ source = "", route = routeOf(names, { consumer: queue.consumer!, source }) }) =>
    own.filter((one) => (one.route ?? route) === route);
}

/** `the end of the pause of the destination "email"`. */
export const pauseEnd = (pause: Pausable): string => `the end of the pause of ${partName(pause, showValue)}`;
