import Table from "cli-table3";
import { byTurns } from "../by-turns.ts";
import { textbook, unsafe } from "../contenders/by-hand.ts";
import type { Contender } from "../contenders/contender.ts";
import { inboxContenders } from "../contenders/inbox.ts";
import { keepFigures } from "../curves/draw.ts";
import { benchServer } from "../setup.ts";
import { graphileWorker } from "./graphile-worker.ts";
import { inboxStoredByTx, inboxStoredSet, inboxStoredStatements } from "./inbox-stored.ts";
import { installPeers, versions } from "./packages.ts";
import { pgBossByBatch, pgBossByMessage } from "./pg-boss.ts";
import { transactionalOutbox } from "./pg-transactional-outbox.ts";

interface Peer {
  readonly contender: Contender;
  /** Whether a copy that comes after the message was handled is recognized. */
  readonly keepsIds: boolean;
  /** Whether the handler's changes and the completion of the message commit in one transaction. */
  readonly commitsTogether: boolean;
}

const inline = (name: string, as: string): Contender => ({
  ...inboxContenders.find((contender) => contender.name === name)!,
  name: as,
});

const safe = (contender: Contender): Peer => ({ contender, keepsIds: true, commitsTogether: true });

/** Handlers that await one statement for each message, as most do, and the fastest settings. They are in the picture. */
const usual: readonly Peer[] = [
  { contender: { ...unsafe, name: "no inbox (unsafe)" }, keepsIds: false, commitsTogether: false },
  safe({ ...textbook, name: "transaction by hand" }),
  safe(transactionalOutbox),
  { contender: graphileWorker, keepsIds: false, commitsTogether: false },
  safe(pgBossByMessage),
  safe(pgBossByBatch),
  safe(inline("tx", "inbox, default: awaits tx")),
  safe(inline("statements", "inbox, default: returns SQL")),
  safe(inline("set", "inbox, fastest: batch")),
];

const others: readonly Peer[] = [safe(inboxStoredByTx), safe(inboxStoredStatements), safe(inboxStoredSet)];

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
    const results = peers.map(({ contender: { name }, keepsIds, commitsTogether }) => {
      return { name, value: Math.round(rates[name]!.rate), keepsIds, commitsTogether };
    });
    if (options.save) {
      const bars = results.slice(0, usual.length);
      keepFigures("peers", {
        title: "Payments applied in a second",
        bars: bars.map(({ name, value }) => ({ name, value, own: name.startsWith("inbox") })),
      });
    }
    if (options.json) {
      const result = { node: process.versions.node, versions, peers: results };
      return void process.stdout.write(`${JSON.stringify(result)}\n`);
    }
    const yes = (value: boolean): string => (value ? "yes" : "no");
    const table = new Table({
      head: ["", "messages/s", "keeps ids after success", "effect and completion together"],
      style: { head: [] },
    });
    for (const { name, value, keepsIds, commitsTogether } of results)
      table.push([name, value.toLocaleString("en"), yes(keepsIds), yes(commitsTogether)]);
    process.stdout.write(`${table.toString()}\nNode ${process.versions.node}\n`);
  } finally {
    await server.stop();
  }
}
