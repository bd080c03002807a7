import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Consumer } from "transactional-inbox";
import type { ReplayPolicy, RouteReplayOptions } from "transactional-inbox/replay";
import type { Random } from "../../../../examples/demo/random.ts";
import { checkReplay } from "../check/decisions.ts";
import { lateInReplay, outlived } from "../check/excuses.ts";
import { consumer, routeName } from "../protocol.ts";
import { aroundOf, formatOf, handlerOf, historyOf } from "../service/application.ts";
import { declare } from "./declare.ts";
import { decide, decider, repairOf } from "./operator.ts";
import { sendBurst } from "./producer.ts";
import { outliveRetention } from "./retention.ts";
import { settle } from "./settle.ts";
import type { World } from "./world.ts";

/** A replay that has run. */
export interface Replay {
  readonly policy: ReplayPolicy;
  /** The name under which it books, and that of its consumer. */
  readonly by: string;
  readonly consumer: string;
}

/** Replays the history so far under one of the three policies, while the service goes on. */
export async function replayHistory(world: World, random: Random): Promise<string | undefined> {
  if (!world.upgraded) return undefined;
  // Decisions are what a replay can get wrong.
  if (world.setup.rough && random.chance(0.6)) {
    await sendBurst(world, random, { count: 20, faults: true, keys: "many", way: "orders" });
    await settle(world);
    await decide(world, random, true);
  }
  const kind = random.pick(["rebuild", "projection", "compensate"] as const);
  const sends = kind === "compensate" && random.chance(0.5);
  const title = `${kind}${random.whole(1, 999_999)}`;
  const by = sends ? `correction-${title}` : title;
  const policies: Record<typeof kind, ReplayPolicy> = {
    rebuild: { kind: "rebuild", of: consumer, consumer: title, effects: "drop" },
    projection: { kind: "projection", name: title, version: 1, of: consumer, effects: "drop" },
    compensate: { kind: "compensate", of: consumer, migration: title, effects: sends ? "send" : "drop" },
  };
  const replay = { policy: policies[kind], by, consumer: kind === "projection" ? `${title}@1` : title };
  world.replays.push(replay);
  return runReplay(world, replay);
}

/** Starts an earlier replay again: at once, or after it has been live for longer than its retention. */
export async function replayAgain(world: World, random: Random): Promise<string | undefined> {
  if (world.replays.length === 0 && (await replayHistory(world, random)) === undefined) return undefined;
  const live = world.replays.filter(({ policy }) => policy.kind !== "compensate");
  const replay = random.pick(live.length > 0 ? live : world.replays);
  if (replay.policy.kind === "compensate" || random.chance(0.3)) return runReplay(world, replay);
  world.journal.record({ kind: "outlived", subject: replay.by });
  const deleted = await outliveRetention(world, replay.consumer);
  return `${deleted} of its ids deleted, then ${await runReplay(world, replay)}`;
}

/** Runs a replay, and checks what it booked. */
async function runReplay(world: World, replay: Replay): Promise<string> {
  const { setup, name, journal, database, release } = world;
  const { product } = release;
  const { by, policy } = replay;
  const messages = journal.originals();
  const from = join(world.stage.directory, `${name}-${by}.ndjson`);
  await writeFile(from, messages.map(({ text }) => `${text}\n`).join(""));
  const before = await database.bookings();
  const handler = handlerOf(
    { product, setup, name, by, process: 0, outbox: () => original.outbox, meet: () => undefined },
    "replay",
  );
  const route = routeName("orders");
  const original: Consumer = declare(world, consumer, {
    ...aroundOf(setup),
    routes: {
      [route]: {
        format: formatOf(product, setup),
        handler,
        transactions: setup.transactions,
        ...historyOf(setup),
      },
    },
  });
  const options: RouteReplayOptions = {
    consumer: original,
    route,
    source: (given) => product.replay.replayFile({ ...given, from }),
    policy,
    handler,
    // The deliveries that the consumer could not read are those without an id, and the file has none of them.
    allowDoubts: true,
    ...decider,
  };
  const counts = [await replayOnce(world, replay, options)];
  while (await repairAgain(world, replay)) counts.push(await replayOnce(world, replay, options));

  checkReplay(journal, { by, kind: policy.kind, messages, before, after: await database.bookings() });
  return `${by}: ${counts.join(", then ")}`;
}

/** Resolves with its counts. */
async function replayOnce(world: World, { by }: Replay, options: RouteReplayOptions): Promise<string> {
  const running = world.release.product.replay.replay(options);
  let ended: unknown;
  running.finished.then(
    (report) => (ended = report.ended),
    (error: unknown) => (ended = error),
  );
  try {
    await world.eventually("a replay ends", () =>
      ended === undefined ? { detail: JSON.stringify(running.counts()) } : undefined,
    );
  } finally {
    if (ended === undefined) await running.stop();
  }
  const isRefused =
    outlived(world.journal, by).length > 0 && ended instanceof world.release.product.core.InboxError;
  world.journal.expect("a replay ends", ended === "done" || isRefused, String(ended));
  return JSON.stringify(running.counts());
}

/** docs/operations/replay.md: a repaired message goes to the replay's quarantine, and its key waits. Resolves with whether there was one. */
async function repairAgain(world: World, { by, consumer: name }: Replay): Promise<boolean> {
  const { journal } = world;
  const entries = await world.admin().listQuarantine({ consumer: name, status: "open", limit: 1_000 });
  for (const { id, messageId, error, code } of entries) {
    const message = journal.original(messageId!)!;
    const { body, decision } = message;
    const isLate = code === "late" && lateInReplay(journal, by, message).length > 0;
    // It has applied the repair before, and now meets the first payload again.
    if (isLate || (code === "payload-conflict" && decision?.kind === "repair")) {
      await world.admin().decide("discard", id, decider);
      continue;
    }
    const isRepaired = decision?.kind === "repair";
    journal.expect("only what was repaired goes to the quarantine of a replay", isRepaired, error, messageId);
    if (!isRepaired) return false;
    journal.note(`operator: repair ${body.id} for ${name}`, body.id);
    await world.admin().repair(id, repairOf(body), decider);
  }
  return entries.some(({ code }) => code !== "late" && code !== "payload-conflict");
}
