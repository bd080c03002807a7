import { failureOf } from "../../inbox/start-failure.ts";
import { refuseOption } from "../../util/options/refuse-option.ts";
import { ConfluentSession } from "./confluent-session.ts";
import type { ConfluentConfig, ConfluentModule } from "./confluent-shapes.ts";
import type { KafkaClient } from "./kafka-client.ts";
import { checkConfig, timeIn } from "./kafka-options.ts";

/** Settings of librdkafka that the source needs for itself. */
const reserved = [
  "group.id",
  "enable.auto.commit",
  "enable.auto.offset.store",
  "enable.partition.eof",
  "rebalance_cb",
  "offset_commit_cb",
];

/** The client tells why it cannot connect only at the end of a try, and nothing can cancel a try. So the first one is short. */
const connectMs = { first: 4_000, afterSilence: 10_000 };

/** The values of `auto.offset.reset`. */
const starts: ReadonlyMap<unknown, KafkaClient["startsAt"]> = new Map([
  ...["smallest", "earliest", "beginning"].map((name) => [name, "earliest"] as const),
  ...["largest", "latest", "end"].map((name) => [name, "latest"] as const),
]);

/**
 * Uses `@confluentinc/kafka-javascript`. `config` is the configuration of librdkafka. Unless it sets
 * `auto.offset.reset`, a new group starts at the first record. To let processes keep their partitions during a
 * rebalance, set `partition.assignment.strategy: "cooperative-sticky"`. Throws `invalid-option`.
 *
 * @remarks
 * To switch a running group to that strategy, deploy twice: first list both the old and the new strategy, and then only
 * the new strategy.
 *
 * The settings that the inbox must control itself are refused. The client fetches up to 16 MiB ahead
 * (`queued.max.messages.kbytes`), and looks for new partitions every 10 seconds (`topic.metadata.refresh.interval.ms`).
 *
 * With `group.protocol=consumer`, Kafka keeps a `group.instance.id` reserved for a killed process, so its replacement
 * fails to join. To measure the wait after a kill, run `npm run bench -- after-crash` in a clone of this library's
 * repository.
 *
 * An added partition can stay unread if the members of a group read different topics, and the broker answers slowly just
 * after you have added it. Its records are kept, and show as stuck after a minute. Restart one process of the group.
 */
export function confluent(module: ConfluentModule, config: ConfluentConfig): KafkaClient {
  if (typeof module?.KafkaConsumer !== "function") {
    refuseOption("confluent: module must be what @confluentinc/kafka-javascript exports", module);
  }
  checkConfig("confluent", config, reserved);
  return {
    name: "confluent",
    startsAt: starts.get(config["auto.offset.reset"] ?? "earliest"),
    rebalanceTimeoutMs: timeIn(config, "max.poll.interval.ms", 1_000) ?? 300_000,
    async open(request, events) {
      async function connect(timeoutMs: number): Promise<ConfluentSession> {
        const session = new ConfluentSession(module, config, request, events);
        await session.start(timeoutMs);
        return session;
      }
      return connect(connectMs.first).catch((error: unknown) => {
        if (failureOf(error) !== "silent" || request.signal?.aborted === true) throw error;
        return connect(connectMs.afterSilence);
      });
    },
  };
}
