import type { Random } from "../../../examples/demo/random.ts";
import { randomFor } from "../simulation/chance.ts";
import type { Job, Plot, Scenario, Slots } from "./scenario.ts";

type Draft = Omit<Job, "id">;
type Story = (setting: Setting) => Omit<Plot, "jobs"> & { readonly jobs: readonly Draft[] };

interface Setting {
  readonly random: Random;
  readonly isRelay: boolean;
  readonly replicas: number;
  /** Returns a key that no job has yet. So many of them are in the slot of `hotKey`. */
  readonly newKey: (shareInHotSlot?: number) => string;
}

const hotKey = "k0";

const times = <T>(count: number, make: (n: number) => T): T[] =>
  Array.from({ length: count }, (_, n) => make(n));

/** Quick jobs of other tenants, which come over some seconds. */
const bystanders = ({ random, newKey }: Setting, count: number): Draft[] =>
  times(count, () => ({
    atMs: 500 * random.whole(0, 6),
    tenant: `t${random.whole(4, 15)}`,
    key: newKey(0.4),
    callMs: random.whole(10, 60),
  }));

const usualCalls = ({ random, isRelay }: Setting): Pick<Plot, "calls" | "recipients"> => {
  const recipients = isRelay ? random.pick([undefined, "tenant", "custom"] as const) : undefined;
  return { recipients, calls: random.pick(recipients ? [32, 64] : isRelay ? [4, 16] : [3, 4]) };
};

/** Gives some jobs failures, and some effects a delay, a lifetime or a cancel. */
function withEvents({ random, isRelay }: Setting, jobs: readonly Draft[]): Draft[] {
  return jobs.map((job) => {
    if (random.chance(0.06)) return { ...job, failures: random.pick([1, 1, 2]) };
    if (!isRelay || random.chance(0.75)) return job;
    const cancelAtMs = job.atMs + 100 * random.whole(1, 20);
    const delayMs = random.pick([500, 1_500]);
    const lifetimeMs = random.pick([2_000, 5_000]);
    return { ...job, ...random.pick([{ cancelAtMs }, { delayMs }, { delayMs, cancelAtMs }, { lifetimeMs }]) };
  });
}

const busyKey: Story = (setting) => {
  const callMs = setting.random.pick([150, 250]);
  const backlog = times(setting.random.whole(25, 45), () => ({ atMs: 0, tenant: "t0", key: hotKey, callMs }));
  return { ...usualCalls(setting), jobs: [...backlog, ...bystanders(setting, 15)] };
};

const slowBesideQuick: Story = (setting) => {
  const { random, newKey, isRelay } = setting;
  const slow = times(random.whole(1, 2), (n) => ({
    atMs: 0,
    tenant: `t${2 * n}`,
    key: n === 0 ? hotKey : newKey(),
    callMs: random.whole(4_000, 5_500),
    hangs: random.chance(0.4),
  }));
  // An effect that is cancelled while it waits in hand behind a slow call.
  const behind = { atMs: 0, tenant: "t0", key: hotKey, callMs: 20, ...(isRelay && { cancelAtMs: 1_200 }) };
  return { ...usualCalls(setting), jobs: [...slow, behind, ...bystanders(setting, 20)] };
};

/** All tenants use one key name, so their slot never empties. */
const sharedKeyName: Story = (setting) => {
  const { random, isRelay } = setting;
  const steady = times(16, (n) => ({ atMs: 250 * n, tenant: `t${2 * (n % 2)}`, key: hotKey, callMs: 800 }));
  const others = bystanders(setting, 20).map((job) => ({ ...job, key: hotKey }));
  const rateLimit = isRelay && random.chance(0.5) ? { maxPerTenant: random.pick([4, 10]) } : undefined;
  const line = times(rateLimit ? 12 : 0, () => ({ atMs: 500, tenant: "t16", key: hotKey, callMs: 10 }));
  return { ...usualCalls(setting), rateLimit, jobs: [...steady, ...line, ...withEvents(setting, others)] };
};

const burstAfterSlowAnswer: Story = (setting) => {
  const { random, newKey } = setting;
  const slow = { atMs: 0, tenant: "t0", key: newKey(), callMs: random.whole(3_000, 4_000) };
  const atMs = random.pick([2_500, 4_500, 5_000, 6_000]);
  const burst = times(random.whole(25, 50), () => ({ atMs, tenant: "t0", key: newKey(), callMs: 80 }));
  const recipients = random.pick(["tenant", "custom"] as const);
  return { calls: 64, recipients, jobs: [slow, ...burst, ...bystanders(setting, 6)] };
};

const batches: Story = (setting) => {
  const { random, newKey, replicas } = setting;
  const expiring = random.pick([0, 0.8]);
  const hasKeys = replicas > 1 || random.chance(0.5);
  const backlog = times(expiring > 0 ? 200 : 60, () => ({
    atMs: 0,
    tenant: "t0",
    key: hasKeys ? newKey() : undefined,
    callMs: 700,
    ...(random.chance(expiring) && { lifetimeMs: 1_000 }),
  }));
  const ordered = times(8, (n) => ({ atMs: 500 * (n % 4), tenant: "t1", key: hotKey, callMs: 100 }));
  return { calls: random.whole(1, 2), maxBatch: 8, jobs: [...backlog, ...ordered] };
};

const rateLimits: Story = (setting) => {
  const { random, newKey } = setting;
  const keys = times(random.pick([1, 3, 25]), () => newKey(0.3));
  const backlog = times(25, () => ({ atMs: 0, tenant: "t0", key: random.pick(keys), callMs: 30 }));
  const slow = times(random.whole(0, 1), () => ({ atMs: 0, tenant: "t2", key: hotKey, callMs: 4_000 }));
  const rateLimit = random.pick([
    { max: 10 },
    { max: 30 },
    { maxPerTenant: 6 },
    { max: 20, maxPerTenant: 10 },
  ]);
  const jobs = [...slow, ...backlog, ...withEvents(setting, bystanders(setting, 10))];
  return { ...usualCalls(setting), rateLimit, jobs };
};

/**
 * Each verdict is written while the limit turns the key's next effect away, so the slot finishes just as the write ends. No other
 * traffic comes that would make up for a lost wake-up.
 */
const loneLine: Story = ({ random }) => ({
  calls: 4,
  rateLimit: { maxPerTenant: random.pick([4, 8]) },
  jobs: times(30, () => ({ atMs: 0, tenant: "t0", key: hotKey, callMs: random.whole(5, 20) })),
});

/** A tenant's line has effects in a slot that a slow call keeps, so a relay may ask for them again and again. */
const lineBesideSlowCall: Story = ({ random, newKey }) => {
  const slow = { atMs: 0, tenant: random.pick(["t0", "t2"]), key: hotKey, callMs: 5_500 };
  const atMs = random.pick([0, 500]);
  const line = times(14, () => ({ atMs, tenant: "t0", key: newKey(0.6), callMs: 20 }));
  const rateLimit = { maxPerTenant: random.pick([3, 5]) };
  return { calls: 16, rateLimit, idlePerSecond: 45, jobs: [slow, ...line] };
};

const twoRoutes: Story = (setting) => {
  const { random, replicas } = setting;
  const isSplit = replicas > 1 && random.chance(0.7);
  const names = isSplit ? ["orders", "reports", "refunds"].slice(0, replicas) : ["orders", "reports"];
  const reports = times(14, () => ({ atMs: 0, tenant: "t0", key: hotKey, callMs: 350, route: "reports" }));
  const ofOneKey = times(4, (n) => ({ atMs: 500 * n, tenant: "t1", key: "k1", callMs: 20 }));
  const others = [...ofOneKey, ...withEvents(setting, bystanders(setting, 16))];
  return {
    calls: 3,
    routes: times(replicas, (n) => (isSplit ? [names[n % names.length]!] : names)),
    jobs: [...reports, ...others.map((job) => ({ ...job, route: random.pick(names) }))],
  };
};

const everyday: Story = (setting) => {
  const { random, newKey, replicas } = setting;
  const keys = [...times(6, () => newKey(0.5)), ...(replicas === 1 ? [undefined, undefined] : [])];
  const jobs = times(40, () => ({
    atMs: 500 * random.whole(0, 8),
    tenant: `t${random.whole(0, 5)}`,
    key: random.pick(keys),
    callMs: random.pick([5, 20, 20, 100, 100, 400, 1_500]),
  }));
  return { ...usualCalls(setting), jobs: withEvents(setting, jobs) };
};

const ofBoth = { busyKey, slowBesideQuick, sharedKeyName, everyday };
const stories = [
  ...Object.entries({
    ...ofBoth,
    burstAfterSlowAnswer,
    batches,
    rateLimits,
    loneLine,
    lineBesideSlowCall,
  }).map((one) => ["relay", ...one] as const),
  ...Object.entries({ ...ofBoth, twoRoutes }).map((one) => ["worker", ...one] as const),
];

function plotOf(tell: Story, setting: Omit<Setting, "newKey">, slots: Slots): Plot {
  const { random } = setting;
  const unused = [...slots.keys()].slice(2);
  const newKey = (shareInHotSlot = 0): string => {
    const at = random.chance(shareInHotSlot)
      ? unused.findIndex((key) => slots.get(key) === slots.get(hotKey))
      : -1;
    return unused.splice(at >= 0 ? at : random.whole(0, unused.length - 1), 1)[0]!;
  };
  const plot = tell({ ...setting, newKey });
  const jobs = plot.jobs.toSorted((a, b) => a.atMs - b.atMs).map((job, n) => ({ ...job, id: `j${n}` }));
  return { ...plot, jobs };
}

/** Its calls keep the slot of `hotKey` busy. It has no rate limit, because consumers share the limit of a destination's name. */
function withNeighbor(scenario: Scenario, random: Random, slots: Slots): Scenario {
  const { seed, part, replicas } = scenario;
  const [story, tell] = random.pick(Object.entries({ busyKey, slowBesideQuick, sharedKeyName }));
  const neighbor: Scenario = {
    ...plotOf(tell, { random, isRelay: true, replicas }, slots),
    rateLimit: undefined,
    seed,
    story,
    part,
    consumer: "payroll",
    replicas,
    startAtMs: random.pick([undefined, undefined, 1_000, 4_000]),
    trouble: undefined,
    isScheduled: false,
    hearsCommits: random.chance(0.5),
  };
  return { ...scenario, neighbor, isNeighborFirst: random.chance(0.5) };
}

/**
 * A webhook that got 202 keeps its place for its first retries. The next one may overtake it after a long failure, or if its sender got an
 * error, as with a schedule or in trouble. In those cases, only the last job of a key keeps its failures.
 */
function withWebhooks(scenario: Scenario, random: Random): Scenario {
  const gets202 = !scenario.isScheduled && scenario.trouble === undefined;
  const jobs = scenario.jobs.map((job, n, all) =>
    all.slice(n + 1).some(({ tenant, key }) => tenant === job.tenant && key === job.key)
      ? { ...job, failures: gets202 && job.callMs < 4_000 ? (job.failures ?? 0) : 0, hangs: false }
      : job,
  );
  // An operator can pause only a route that a process has reported, and the first scheduled call comes later.
  const pausedForMs = scenario.isScheduled ? undefined : random.pick([undefined, undefined, 1_200, 2_700]);
  return { ...scenario, jobs, webhooks: { storeAfterMs: random.pick([100, 900]), pausedForMs } };
}

/** Makes the scenario of a seed. The stories take turns, so a few seeds in a row have them all. */
export function scenarioOf(seed: number, replicas: number, slots: Slots): Scenario {
  const [part, story, tell] = stories[seed % stories.length]!;
  const isRelay = part === "relay";
  const plot = plotOf(tell, { random: randomFor(seed, "story"), isRelay, replicas }, slots);
  const chance = randomFor(seed, "trouble");
  const kind = chance.chance(0.2) ? chance.pick(["cut", "restart"] as const) : undefined;
  const trouble = kind && { kind, atMs: chance.whole(0, 3_000), forMs: chance.pick([10, 500, 2_000]) };
  const isScheduled = trouble === undefined && chance.chance(0.1);
  const hearsCommits = chance.chance(0.5);
  const consumer = "shop";
  const scenario = { ...plot, seed, story, part, consumer, replicas, trouble, isScheduled, hearsCommits };
  const extras = randomFor(seed, "extras");
  if (isRelay) return extras.chance(0.2) ? withNeighbor(scenario, extras, slots) : scenario;
  return plot.routes === undefined && extras.chance(0.35)
    ? withWebhooks(scenario, extras)
    : { ...scenario, keyless: extras.pick([undefined, "parallel"] as const) };
}
