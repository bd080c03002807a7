import assert from "node:assert/strict";
import test from "node:test";
import { jetstream } from "@nats-io/jetstream";
import { connect, headers, type NatsConnection } from "@nats-io/transport-node";
import { natsDestination } from "../../../src/relay.ts";
import { isAgain, kindOf } from "../../../src/relay/answer.ts";
import { effectOf } from "../../../src/relay/effect.ts";
import { taken } from "../../relay/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { service } from "../../support/services/service.ts";
import { withTuning } from "../../support/tuning.ts";
import { testStream } from "./support.ts";

const effect = (n: number) => effectOf("there", taken({ digest: String(n).repeat(32) }));

test("the destination connects when NATS is back, replaces a closed connection, and closes its own", async (t) => {
  const at = await testStream(t);
  if (at === undefined) return;
  const { url } = (await service(t, "nats"))!;
  const opened: NatsConnection[] = [];
  let isDown = true;
  async function client(): Promise<NatsConnection> {
    if (isDown) throw new Error("connection refused");
    opened.push(await connect({ servers: url }));
    return opened.at(-1)!;
  }
  const destination = natsDestination({ client, jetstream, headers, subject: `${at.stream}.new` });
  onTestEnd(t, () => destination.close?.());
  const deliver = (n: number) => destination.deliver!(effect(n), t);
  const first = await deliver(1);
  assert.ok(isAgain(first) && first.fault === "destination" && !first.ambiguous);
  isDown = false;
  assert.deepEqual((await Promise.all([deliver(1), deliver(2)])).map(kindOf), ["sent", "sent"]);
  await opened[0]!.close();
  assert.equal(kindOf(await deliver(3)), "sent");
  await destination.close!();
  assert.equal(kindOf(await deliver(4)), "sent");
  await destination.close!();
  assert.deepEqual(
    opened.map((one) => one.isClosed()),
    [true, true, true],
  );
  assert.equal(await at.held(), 4);
});

test("a connection that opens too late is closed", async (t) => {
  const nats = await service(t, "nats");
  if (nats === undefined) return;
  const connection = await connect({ servers: nats.url });
  let open!: (late: NatsConnection) => void;
  const client = () => new Promise<NatsConnection>((resolve) => (open = resolve));
  const options = withTuning({ client, jetstream, headers, subject: "late" }, { answerTimeoutMs: 50 });
  assert.equal(kindOf(await natsDestination(options).deliver!(effect(1), t)), "again");
  open(connection);
  await connection.closed();
});

test("the error for a subject without a stream says that no stream takes it", async (t) => {
  const at = await testStream(t);
  if (at === undefined) return;
  const destination = natsDestination({ jetstream: at.jetstream, headers, subject: `no-${at.stream}` });
  const answer = await destination.deliver!(effect(1), t);
  assert.match(isAgain(answer) ? String(answer.error) : "", /No stream takes the subject/);
});
