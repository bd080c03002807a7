import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { ReplayPolicy, ReplaySource } from "transactional-inbox/replay";
import type { Random } from "../../../../examples/demo/random.ts";
import { checkReplay } from "../check/decisions.ts";
import { consumer } from "../protocol.ts";
import { aroundOf, formatOf, handlerOf } from "../service/application.ts";
import type { Sent } from "./journal.ts";
import { decider } from "./operator.ts";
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
  const running = product.replay.replay({
    store,
    source,
    policy: policies[kind],
    handler: handler,
    inbox: { logger, ...aroundOf(setup) },
    ...decider,
  });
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
  if (ended !== "done") journal.violate("a replay ends", `${title}: ${String(ended)}`);

  checkReplay(journal, { by, kind, messages, before, after: await database.bookings() });
  return `${by}, from ${fromArchive ? "the archive" : "a file"}: ${JSON.stringify(running.counts())}`;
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
