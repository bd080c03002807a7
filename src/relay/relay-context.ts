import type { Log } from "../observe/log.ts";
import type { CrashGuard } from "../queue/crash-guard.ts";
import type { Store } from "../store/store.ts";
import type { RelayLimits } from "./limits.ts";
import type { AskedPause } from "./pause.ts";
import type { PollPace } from "./poll-pace.ts";
import type { OwnRoute } from "./route-destination.ts";
import type { StoreWatch } from "./store-watch.ts";

/** What the destinations of one relay share. */
export interface RelayContext {
  readonly store: Store;
  /** Whose effects it sends. */
  readonly producer: string;
  /** Where rate limits are counted: with many schemas the home schema, and otherwise `store`. */
  readonly home: Store;
  /** By destination: the route that gets a message for each effect that ends unsent. */
  readonly failureRoutes?: ReadonlyMap<string, OwnRoute> | undefined;
  readonly guard: CrashGuard;
  readonly watch: StoreWatch;
  readonly pace: PollPace;
  readonly leaseMs: number;
  readonly limits: RelayLimits;
  readonly log: Log;
  /** By destination. Set if the relays of other schemas send there, too. */
  readonly asked?: ReadonlyMap<string, AskedPause> | undefined;
}
