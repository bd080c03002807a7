import type { Side } from "./job.ts";

export interface Workload {
  readonly title: string;
  readonly sides: readonly Side[];
  /** How messages arrive. A backlog is in the memory of the measured process. */
  readonly by: "backlog" | "kafka" | "webhook";
  /** The number of messages in a turn, which should take about a second. */
  readonly turnSize: number;
  /** Picks the account of a message. */
  readonly account: () => number;
  readonly replicas: number;
  readonly perSecond?: number;
  /** Runs only if `--only` names it. */
  readonly optional?: boolean;
}

/** The number of accounts, whose ids begin at 1. */
export const accountCount = 10_000;

const oneOf = (count: number) => (): number => 1 + Math.floor(Math.random() * count);
/** Zipf's law: the first account gets 7.5% of the messages, and the first ten get 26%. */
const skewed = (): number => Math.floor(accountCount ** Math.random());

const inbox: Side = { name: "inbox", program: "backlog-inbox" };
const byHand: Side = { name: "by hand", program: "backlog-by-hand" };
const service: Side = { name: "inbox", program: "webhook-inbox" };
const stored: Side = { name: "inbox", program: "stored-inbox" };
const parallel: Side = { ...stored, name: "inbox, parallel", keyless: "parallel" };
const named = (side: Side): Side => ({ ...side, name: `${side.name}, named`, named: true });

const usual: Omit<Workload, "title"> = {
  sides: [inbox, byHand],
  by: "backlog",
  turnSize: 1_000,
  account: oneOf(accountCount),
  replicas: 1,
};

/** The workloads by name. `--against` compares the first side of each with another commit. */
export const workloads: Readonly<Record<string, Workload>> = {
  service: {
    ...usual,
    title: "a webhook of Stripe, three statements with Drizzle, and a receipt",
    by: "webhook",
    turnSize: 600,
    sides: [
      service,
      { name: "by hand", program: "webhook-by-hand" },
      { name: "pg-boss", program: "webhook-pg-boss" },
    ],
  },
  kafka: {
    ...usual,
    title: "a record from Kafka, one update, and an event to Kafka",
    by: "kafka",
    sides: [
      { name: "inbox", program: "kafka-inbox" },
      { name: "by hand", program: "kafka-by-hand" },
    ],
  },
  update: { ...usual, title: "one awaited update" },
  "read-write": {
    ...usual,
    title: "read, then write, with plain and with named statements",
    sides: [inbox, named(inbox), byHand, named(byHand)].map((side) => ({ ...side, reads: true })),
  },
  shared: {
    ...usual,
    title: "one returned update, in shared transactions",
    sides: [{ ...inbox, shared: true }, byHand],
  },
  "ten-keys": { ...usual, title: "four replicas on ten keys", replicas: 4, account: oneOf(10) },
  "skewed-keys": { ...usual, title: "four replicas on skewed keys", replicas: 4, account: skewed },
  latency: { ...usual, title: "one awaited update, at 50 messages a second", turnSize: 80, perSecond: 50 },
  keyless: {
    ...usual,
    title: "a stored backlog without keys, and one awaited update",
    optional: true,
    sides: [stored, parallel],
  },
  "keyless-shared": {
    ...usual,
    title: "a stored backlog without keys, and one returned update, in shared transactions",
    optional: true,
    sides: [stored, parallel].map((side) => ({ ...side, shared: true })),
  },
  "effect-history": {
    ...usual,
    title: "the service with and without a history of its destination",
    optional: true,
    by: "webhook",
    turnSize: 600,
    sides: [{ ...service, name: "inbox with history", effectHistory: true }, service],
  },
  history: {
    ...usual,
    title: "the service with and without a history",
    optional: true,
    by: "webhook",
    turnSize: 600,
    sides: [{ ...service, name: "inbox with history", history: true }, service],
  },
  joined: {
    ...usual,
    title: "three statements through a joined client, and through the handler's db",
    optional: true,
    turnSize: 600,
    sides: (["Drizzle", "Prisma"] as const).flatMap((orm): Side[] => [
      { name: `${orm}, joined`, program: "orm-inbox", orm, joined: true },
      { name: `${orm}, db`, program: "orm-inbox", orm },
    ]),
  },
  "joined-prisma": {
    ...usual,
    title: "three statements through a joined client of Prisma, for --against",
    optional: true,
    turnSize: 600,
    sides: [{ name: "Prisma, joined", program: "orm-inbox", orm: "Prisma", joined: true }],
  },
  protections: {
    ...usual,
    title: "one returned update with each protection, in shared transactions",
    optional: true,
    sides: (["ids", "versions", "offsets", "idempotent"] as const).map((protect) => ({
      ...inbox,
      name: protect,
      shared: true,
      protect,
    })),
  },
};
