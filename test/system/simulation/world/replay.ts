import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { ReplayOptions, ReplayPolicy, ReplaySource } from "transactional-inbox/replay";
import type { Random } from "../../../../examples/demo/random.ts";
import { checkReplay } from "../check/decisions.ts";
import { consumer } from "../protocol.ts";
import { aroundOf, formatOf, handlerOf } from "../service/application.ts";
import type { Sent } from "./journal.ts";
import { decider, repairOf } from "./operator.ts";
import type { World } from "./world.ts";

/** Replays the history so far under one of the three policies, while the service goes on, and checks what the replay booked. */
export async function replayHistory(world: World, random: Random): Promise<string> {
  const { setup, name, journal, database, release } = world;
  const { product } = release;
  const kind = random.pick(["rebuild", "projection", "compensate"] as const);
  const sends = kind === "compensate" && random.chance(0.5);
  const title = `${kind}${random.whole(1, 999_999)}`;
  const by = sends ? `correction-${title}` : title;
  const policies: Record<typeof kind, ReplayPolicy> = {
    rebuild: { kind: "rebuild", of: consumer, consumer: title, effects: "drop" },
    projection: { kind: "projection", name: title, version: 1, of: consumer, effects: "drop" },
    compensate: { kind: "compensate", of: consumer, migration: title, effects: sends ? "send" : "drop" },
  };
  const fromArchive = setup.archive && random.chance(0.7);
  const { source, messages } = await (fromArchive ? archiveOf(world) : fileOf(world, title));
  const before = await database.bookings();
  const store = world.store();
  const outboxOf = (): ReturnType<typeof product.core.createOutbox> =>
    product.core.createOutbox({ store, producer: consumer });
  const handler = handlerOf(
    { product, setup, name, by, process: 0, outboxOf, meet: () => undefined },
    "replay",
  );
  const log = (text: unknown): void => void journal.note(`the replay logs: ${String(text)}`, "log");
  const logger = { error: log, warn: log, info: () => undefined, debug: () => undefined };
  const options = {
    store,
    source,
    policy: policies[kind],
    handler,
    inbox: { logger, ...aroundOf(setup) },
    ...decider,
  };
  const counts = [await replayOnce(world, options)];
  while (await repairAgain(world, kind === "projection" ? `${title}@1` : title))
    counts.push(await replayOnce(world, options));

  checkReplay(journal, { by, kind, messages, before, after: await database.bookings() });
  return `${by}, from ${fromArchive ? "the archive" : "a file"}: ${counts.join(", then ")}`;
}

/** Resolves with its counts. */
async function replayOnce(world: World, options: ReplayOptions): Promise<string> {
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
  if (ended !== "done") world.journal.violate("a replay ends", String(ended));
  return JSON.stringify(running.counts());
}

/** docs/replay.md: a repaired message goes to the replay's quarantine, and its key waits. Resolves with whether there was one. */
async function repairAgain(world: World, name: string): Promise<boolean> {
  const { journal } = world;
  const entries = await world.admin().listQuarantine({ consumer: name, status: "open", limit: 1_000 });
  for (const { id, messageId, error } of entries) {
    const { body, decision } = journal.originals().find(({ body }) => body.id === messageId)!;
    if (decision?.kind !== "repair") {
      journal.violate("only what was repaired goes to the quarantine of a replay", error, messageId);
      return false;
    }
    journal.note(`operator: repair ${body.id} for ${name}`, body.id);
    await world.admin().repair(id, repairOf(body), decider);
  }
  return entries.length > 0;
}

interface History {
  readonly source: ReplaySource;
  readonly messages: readonly Sent[];
}

async function fileOf({ journal, release, setup, stage, name }: World, title: string): Promise<History> {
  const messages = journal.originals();
  const from = join(stage.directory, `${name}-${title}.ndjson`);
  await writeFile(from, messages.map(({ text }) => `${text}\n`).join(""));
  return {
    messages,
    source: release.product.replay.replayFile({ from, identity: formatOf(release.product, setup) }),
  };
}

async function archiveOf(world: World): Promise<History> {
  const stored = await world.admin().listWaiting({ consumer: "archive", limit: 1_000 });
  const messages = world.journal
    .originals()
    .filter(({ body }) => stored.some(({ messageId }) => messageId === body.id));
  return {
    messages,
    source: world.release.product.replay.replayStored({ store: world.store(), consumer: "archive" }),
  };
}
