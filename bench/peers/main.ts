import Table from "cli-table3";
import type { RouteDefinition } from "../../src/index.ts";
import { byTurns } from "../by-turns.ts";
import { textbook, unsafe } from "../contenders/by-hand.ts";
import type { Contender } from "../contenders/contender.ts";
import { creditAll, creditByTx } from "../contenders/inbox.ts";
import { keepFigures } from "../curves/draw.ts";
import { benchServer } from "../setup.ts";
import { graphileWorker } from "./graphile-worker.ts";
import { inboxRoute } from "./inbox-route.ts";
import { installPeers, versions } from "./packages.ts";
import { pgBossByBatch, pgBossOwn, pgBossShared } from "./pg-boss.ts";
import { transactionalOutbox } from "./pg-transactional-outbox.ts";

interface Peer {
  readonly contender: Contender;
  /** `own`: a transaction for each message. `shared`: several in one. `none`: the change commits apart from the message, or there is no inbox. */
  readonly transactions: "own" | "shared" | "none";
  /** Whether a copy that comes after the message was handled is recognized. */
  readonly keepsIds: boolean;
}

const own = (contender: Contender): Peer => ({ contender, transactions: "own", keepsIds: true });
const shared = (contender: Contender): Peer => ({ contender, transactions: "shared", keepsIds: true });
const apart = (contender: Contender): Peer => ({ contender, transactions: "none", keepsIds: false });

const byHand = { ...textbook, name: "by hand, own" };
const handler = creditByTx as RouteDefinition["handler"];
const inboxOwn = inboxRoute("inbox, own", { handler, transactions: "own" });
const inboxShared = inboxRoute("inbox, shared", { handler, transactions: "shared" });
const inboxBatch = inboxRoute("inbox, batch", { handler: creditAll });
const mode = "store-first";
const storedOwn = inboxRoute("inbox, stored first, own", { handler, transactions: "own", mode });
const storedShared = inboxRoute("inbox, stored first, shared", { handler, transactions: "shared", mode });
const storedBatch = inboxRoute("inbox, stored first, batch", { handler: creditAll, mode });

/** Each handler awaits one statement for each message, except that `batch` has one for many. They are in the picture. */
const usual: readonly Peer[] = [
  apart({ ...unsafe, name: "no inbox (unsafe)" }),
  apart(graphileWorker),
  ...[byHand, transactionalOutbox, pgBossOwn, inboxOwn].map(own),
  ...[pgBossShared, inboxShared, pgBossByBatch, inboxBatch].map(shared),
];

/** The queues store each message before they handle it, and so do these. */
const others: readonly Peer[] = [own(storedOwn), shared(storedShared), shared(storedBatch)];

/** The inbox, and what does the same with the same kind of transaction. */
const pairs: readonly (readonly [Contender, Contender])[] = [
  [inboxOwn, byHand],
  [inboxOwn, transactionalOutbox],
  [inboxOwn, pgBossOwn],
  [storedOwn, pgBossOwn],
  [inboxShared, pgBossShared],
  [storedShared, pgBossShared],
  [inboxBatch, pgBossByBatch],
  [storedBatch, pgBossByBatch],
];

/** So many that the batches of queues that do not sort by key hardly ever wait for each other's rows. */
const accounts = 100_000;

export async function benchPeers(options: {
  readonly quick: boolean;
  readonly save: boolean;
  readonly json: boolean;
}): Promise<void> {
  installPeers();
  const server = await benchServer({ logical: true });
  try {
    const [rounds, ms] = options.quick ? [1, 400] : [3, 1_500];
    const peers = [...usual, ...others];
    const contenders = peers.map(({ contender }) => contender);
    const rates = await byTurns(contenders, rounds, { url: server.url, accounts, ms, seed: 1 });
    const results = peers.map(({ contender: { name }, keepsIds, transactions }) => {
      return { name, value: Math.round(rates[name]!.rate), keepsIds, transactions };
    });
    const ratios = pairs.map(([{ name: inbox }, { name: other }]) => {
      return { inbox, other, ratio: Number((rates[inbox]!.rate / rates[other]!.rate).toFixed(2)) };
    });
    if (options.save) {
      const bars = results.slice(0, usual.length);
      keepFigures("peers", {
        title: "Payments applied in a second",
        bars: bars.map(({ name, value }) => ({ name, value, own: name.startsWith("inbox") })),
      });
    }
    if (options.json) {
      const result = { node: process.versions.node, versions, peers: results, ratios };
      return void process.stdout.write(`${JSON.stringify(result)}\n`);
    }
    const yes = (value: boolean): string => (value ? "yes" : "no");
    const table = new Table({
      head: ["", "messages/s", "keeps ids after success", "transaction of change and completion"],
      style: { head: [] },
    });
    for (const { name, value, keepsIds, transactions } of results)
      table.push([name, value.toLocaleString("en"), yes(keepsIds), transactions]);
    const compared = ratios.map(({ inbox, other, ratio }) => `"${inbox}" to "${other}": ${ratio}\n`).join("");
    process.stdout.write(`${table.toString()}\n${compared}Node ${process.versions.node}\n`);
  } finally {
    await server.stop();
  }
}
