import { rollingReleases } from "../../releases/releases.ts";
import type { StepKind } from "./history.ts";
import type { Setup } from "./setup.ts";

/** A history that found a fault, or that shows a promise of each release. It stays as it was, whatever the simulation learns. */
export interface Kept {
  readonly setup: Partial<Setup>;
  /** The kind and the seed of each step. */
  readonly steps: readonly (readonly [StepKind, number])[];
}

/** A service with a route for each way, which keeps running. */
const lasting = {
  broker: "nats",
  queue: "plain",
  topics: 1,
  ways: ["orders", "refunds", "http", "accept", "call"],
  webhook: "vendor",
  storesWebhooks: false,
  mode: "inline",
  replicas: 2,
  poolSize: 6,
  client: "pg",
  form: "tx",
  transactions: "own",
  isolation: "read committed",
  rough: true,
  days: false,
  protect: "ids",
  order: "park-key",
  tenants: [],
  forgets: false,
  scheduled: false,
  newInstances: false,
  maxElapsedMs: undefined,
} as const;

/** A service whose callers act on its answers. */
const ofRequests = {
  ...lasting,
  from: undefined,
  ways: ["orders", "http"],
  keepsNothing: true,
  byType: false,
  ignoresCopies: false,
  sharedKeys: false,
  times: "none",
} as const;

const numbered = (...kinds: readonly StepKind[]): Kept["steps"] =>
  kinds.map((kind, index) => [kind, index + 1]);

/** Returns the two histories that upgrade from a release and roll back to it. For 0.13.0, their seeds are 1300001 and 1300002. */
function movesFrom({ commit: from, version }: (typeof rollingReleases)[number]): [number, Kept][] {
  const [major, minor, patch] = version.split(".").map(Number) as [number, number, number];
  const seed = major * 100_000_000 + minor * 100_000 + patch * 1_000;
  // The release and the working tree share a backlog: forward, back, and forward again.
  const sharedBacklog: Kept = {
    setup: { ...lasting, from, history: true },
    steps: numbered("send", "migrate", "move", "kill", "send", "move-back", "send", "move", "redrive"),
  };
  // A sender gives up. The release and the working tree each apply some of the copies that the other has kept.
  const sharedCopies: Kept = {
    setup: { ...lasting, from, ways: ["orders", "http"], webhook: "shopify" },
    steps: numbered(
      "give-up",
      "move",
      "take-copies",
      "give-up",
      "move-back",
      "take-copies",
      "give-up",
      "move",
      "take-copies",
    ),
  };
  return [
    [seed + 1, sharedBacklog],
    [seed + 2, sharedCopies],
  ];
}

/** By seed. `--kept` and `--cover` play them all. */
export const keptHistories: ReadonlyMap<number, Kept> = new Map<number, Kept>([
  ...movesFrom(rollingReleases.at(-1)!),
  [
    // Requests with an Idempotency-Key meet a broken handler, a kill and an outage, and come again.
    1400101,
    {
      setup: { ...ofRequests, idempotencyKey: true, looksUp: true },
      steps: numbered("send", "send", "handler", "send", "kill", "send", "outage", "send", "redrive"),
    },
  ],
  [
    // Each browser that is sent on has been booked.
    1400102,
    {
      setup: { ...ofRequests, redirects: true },
      steps: numbered("send", "send", "kill", "send", "send", "redrive"),
    },
  ],
  [
    // Conflicts go to quarantine in the default schema while their tenant's schema is locked. They come again after the decisions.
    600003,
    {
      setup: { ...lasting, from: undefined, ways: ["orders"], tenants: ["a", "b"] },
      steps: numbered("lock-schema", "settle", "decide", "redrive", "settle", "decide"),
    },
  ],
  [
    // Lone copies come after a rotation of the ledger.
    500002,
    { setup: { ...lasting, from: undefined }, steps: numbered("send", "rotate", "kill", "send", "redrive") },
  ],
  [
    // A message is repaired, its entry is purged, and it is replayed.
    364912,
    {
      setup: {
        broker: "nats",
        ways: ["orders"],
        mode: "store-first",
        replicas: 1,
        client: "knex",
        form: "tx",
        byType: false,
        protect: "ids",
        order: "park-key",
        tenants: [],
        times: "none",
        forgets: false,
        from: undefined,
        rough: false,
        days: false,
        queue: "plain",
        topics: 1,
      },
      steps: [
        ["send", 1104624819],
        ["replay", 374199131],
        ["settle", 314649937],
        ["lock", 1566151293],
        ["send", 1216388707],
        ["settle", 39220042],
        ["decide", 1891628222],
        ["settle", 11842638],
        ["kill", 106664030],
        ["send", 142912872],
        ["cleanup", 1251240394],
        ["send", 1830605451],
        ["settle", 1893637491],
        ["kill", 785667991],
        ["send", 801203642],
        ["replay", 297466481],
        ["send", 387327478],
        ["replay", 97275725],
        ["send", 222984389],
        ["cleanup", 1754870295],
        ["send", 303065010],
        ["redrive", 647632416],
        ["kill", 2033824352],
        ["send", 30633688],
      ],
    },
  ],
]);
