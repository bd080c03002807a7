import { nameOf, type KafkaClient, type TopicPartition } from "../brokers/kafka/kafka-client.ts";
import { pauseAfterFailure } from "../brokers/pause-after-failure.ts";
import { invalidOption } from "../errors.ts";
import type { Intake, RecordPosition } from "../inbox/source.ts";
import { errorToLog } from "../message/error-text.ts";

/** Takes each assigned partition in the database before it is read, and names its owner in each delivery. */
export function strictOrder(
  client: KafkaClient,
  intake: Intake,
  signal: AbortSignal,
): Pick<KafkaClient, "open"> & Pick<Intake, "deliver"> {
  if (intake.takeLog === undefined) throw invalidOption('order: "strict" needs a run of an inbox.');
  const takeLog = intake.takeLog.bind(intake);
  const owners = new Map<string, RecordPosition>();

  async function take(groupId: string, partition: TopicPartition): Promise<void> {
    const name = nameOf(partition);
    for (let failures = 1; !signal.aborted; failures++) {
      try {
        return void owners.set(name, await takeLog(`kafka:${groupId}/${name}`));
      } catch (error) {
        intake.warn(`${name} is not read until the database answers: ${errorToLog(error)}`, error);
        await pauseAfterFailure(failures, signal);
      }
    }
  }

  return {
    open: (request, events) =>
      client.open(request, {
        ...events,
        async assigned(partitions) {
          for (const partition of partitions) await take(request.groupId, partition);
          return signal.aborted ? [] : events.assigned(partitions);
        },
      }),
    deliver(deliveries) {
      for (const delivery of deliveries) {
        const { source: topic = "", partition = 0 } = delivery.received.origin ?? {};
        // Not a copy: the source gets the same object back.
        Object.assign(delivery, { position: owners.get(nameOf({ topic, partition })) });
      }
      return intake.deliver(deliveries);
    },
  };
}
