import { setTimeout as sleep } from "node:timers/promises";
import { codeOf, ignore, invalidOption } from "../../errors.ts";
import type { Intake, Source } from "../../inbox/source.ts";
import { noteSystem } from "../../observe/messaging-system.ts";
import { createItemReader } from "../../message/formats/read-items.ts";
import { RabbitmqConnection } from "./connection.ts";
import { dropRefusal, findQueueFacts, type QueueFacts } from "./queue-facts.ts";
import { QueueProbe } from "./queue-probe.ts";
import { cannotTake, RabbitmqSession, streamRefused } from "./rabbitmq-session.ts";
import { rabbitmqSettings, type RabbitmqOptions } from "./rabbitmq-options.ts";

/** What a source has in flight, and what happened so far. */
export interface RabbitmqProgress {
  /** Messages that are not acknowledged, including those that wait for a retry. */
  readonly unsettled: number;
  /** The size of their bodies. */
  readonly unsettledBytes: number;
  /** Messages that wait in memory for a retry. */
  readonly held: number;
  /** The current prefetch. */
  readonly prefetch: number;
  /** Settlements that came after their channel was lost. The broker delivers those messages again, as duplicates. */
  readonly lateSettlements: number;
  /** How often the channel was lost. */
  readonly lostChannels: number;
  /** Parts of deliveries that are not messages, counted by reason. */
  readonly ignored: Readonly<Record<string, number>>;
}

export interface RabbitmqSource extends Source {
  /** Returns how far the source is. */
  progress(): RabbitmqProgress;
}

/**
 * Takes messages from one RabbitMQ queue with `amqplib`, and connects again whenever the channel or the connection is lost.
 * Throws `invalid-option`, also at the start if the queue may drop messages. `start` rejects with `source-failed` if the broker cannot be reached or the queue does not exist.
 *
 * @remarks
 * What the source does during a pause depends on the broker and the queue:
 * - On RabbitMQ 3, it stays subscribed, and gets no message.
 * - On RabbitMQ 4, it holds one message of a classic queue, which is handled first after the pause.
 * - It also holds one message of a quorum queue that expires. RabbitMQ counts another delivery of that message at each
 *   restart, and each time that `consumer_timeout` passes.
 * - It unsubscribes from any other quorum queue.
 *
 * A quorum queue puts a returned message behind those that were returned earlier. That can reorder a held message. Without a fixed `prefetch`, it can
 * also reorder if a process is killed before it has received all returned messages, or at a restart after half of a message's delivery limit.
 */
export function rabbitmq(options: RabbitmqOptions): RabbitmqSource {
  const settings = rabbitmqSettings(options);
  const { queue } = settings;
  const items = createItemReader(settings.format);
  noteSystem(settings.queue, "rabbitmq");
  let session: RabbitmqSession | undefined;
  let warn: Intake["warn"] = ignore;
  let checked: QueueFacts | undefined;
  const connection = new RabbitmqConnection(settings.client, settings.answerTimeoutMs, (reason) =>
    warn(blockedText(reason)),
  );

  const fail = (error: unknown): never => {
    throw cannotTake(queue, error);
  };

  /** Returns the stated facts, with the type that the broker names. */
  async function probedFacts(version: string): Promise<QueueFacts> {
    const stated = settings.queueFacts;
    // An older broker may accept the probe as a consumer, and delete an auto-delete queue when the probe leaves.
    if (version.localeCompare("3.10", "en", { numeric: true }) < 0) return stated;
    const type = await new QueueProbe(connection, queue, stated).askType().catch(fail);
    return { ...stated, type: type ?? stated.type };
  }

  /** Returns what is known of the queue. Throws `invalid-option` if it may drop messages, and `source-failed` if the broker does not answer. */
  async function safeFacts(): Promise<QueueFacts> {
    await connection.ready().catch(fail);
    const { version = "" } = connection;
    const deadline = performance.now() + settings.statisticsMs;
    for (;;) {
      const reported = await findQueueFacts(queue, settings, warn);
      const facts = reported ?? (await probedFacts(version));
      const refusal = dropRefusal(facts, version, reported !== undefined);
      if (refusal === undefined || options.allowDrops === true) return facts;
      if (reported === undefined || performance.now() >= deadline) {
        await connection.close();
        throw invalidOption(`The queue ${queue} may lose messages. ${refusal}`);
      }
      // The API shows a new queue's policy, or a new policy, only with its next statistics.
      await sleep(askAgainMs);
    }
  }

  return {
    name: `rabbitmq:${queue}`,
    format: settings.format,
    tenant: options.tenant,
    async check(given) {
      warn = given;
      checked ??= await safeFacts().catch((error: unknown) => {
        // `start` asks again, and reports a broker that cannot be reached.
        if (codeOf(error) !== "source-failed") throw error;
        return undefined;
      });
    },
    async start(intake) {
      warn = intake.warn;
      const facts = (checked ??= await safeFacts());
      if (facts.type === "stream") throw streamRefused(queue);
      session = new RabbitmqSession({ settings, connection, facts, items, intake });
      await session.start();
    },
    settle: async (settlements) => session?.settle(settlements),
    pause: async () => session?.pause(),
    resume: async () => session?.resume(),
    stop: async () => session?.stop(),
    close: () => (session ?? connection).close(),
    lag: async () => session?.lag(),
    progress: () => ({ ...(session?.progress() ?? nothingInHand), ignored: items.ignored() }),
  };
}

const askAgainMs = 500;

const blockedText = (reason: string): string =>
  `The broker blocks this connection (${reason}). If your code also publishes on it, acknowledgements may be delayed: ` +
  "use a separate connection for the source.";

const nothingInHand = {
  unsettled: 0,
  unsettledBytes: 0,
  held: 0,
  prefetch: 0,
  lateSettlements: 0,
  lostChannels: 0,
};
