// Applies the messages that JetStream has given up on. See docs/sources/dead-letters.md.
//
// JetStream has no dead-letter queue. After `max_deliver` deliveries, the message stays in its stream, and
// the server publishes a notice, called an advisory. This program collects the advisories in a stream, and
// applies each message that they name.
//
// Start it before the first message reaches `max_deliver`, because the server does not store advisories
// automatically.
import { jetstream, jetstreamManager } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import { DeliverAgainError } from "transactional-inbox";
import accounting from "./accounting.ts";

// The service applies dead letters that someone retries from quarantine.
await accounting.start({ signals: false });

const connection = await connect({ servers: process.env.NATS_URL!, maxReconnectAttempts: -1 });
const manager = await jetstreamManager(connection);
const stream = process.env.STREAM!;

const advisories = `${stream}-dead`;
const subject = `$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES.${stream}.accounting`;
await manager.streams.add({ name: advisories, subjects: [subject] });
await manager.consumers.add(advisories, { durable_name: "accounting", ack_policy: "explicit" });

const consumer = await jetstream(connection).consumers.get(advisories, "accounting");
const received = await consumer.consume();
process.on("SIGTERM", () => received.stop());
for await (const advisory of received) {
  const { stream_seq } = advisory.json<{ stream_seq: number }>();
  const dead = await manager.streams.getMessage(stream, { seq: stream_seq });
  // The stream may have deleted the message.
  if (dead === null) {
    advisory.ack();
    continue;
  }
  const id = dead.header.get("Nats-Msg-Id");
  const message = { producer: "shop", id, payload: dead.data };
  try {
    await accounting.route("payments").process(message);
    advisory.ack();
  } catch (error) {
    if (!(error instanceof DeliverAgainError)) throw error;
    advisory.nak(error.retryAfterMs);
  }
}
await connection.close();
await accounting.close();
