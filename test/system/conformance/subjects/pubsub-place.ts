import type { TestContext } from "node:test";
import { createTopic, unacknowledged } from "../../../brokers/pubsub/topic.ts";
import { onTestEnd } from "../../../support/cleanup.ts";
import { faultProxy } from "../../../support/fault-proxy.ts";
import { lineThrough, outage, type Needs, type Place } from "../subject.ts";

/** What a consumer process makes its source of. */
export interface PubsubConfig {
  readonly apiEndpoint: string;
  readonly subscription: string;
}

/** A topic and a subscription of the case's own. `ordered`: keys are ordering keys. */
export async function openSubscription(
  t: TestContext,
  needs: Needs,
  ordered: boolean,
): Promise<Place | undefined> {
  // This file is in the consumers' program too, which starts no brokers.
  const { service } = await import("../../../support/services/service.ts");
  const facts = await service(t, "pubsub");
  if (facts === undefined) return undefined;
  // Also how long the messages of a consumer that died wait for the next one.
  const ackDeadlineSeconds = needs.longLease ? 30 : 3;
  const made = await createTopic(facts.apiEndpoint, needs.name, {
    ackDeadlineSeconds,
    enableMessageOrdering: ordered,
  });
  onTestEnd(t, () => made.remove());
  const proxy = needs.line || needs.restart ? await faultProxy(t, facts) : undefined;
  const { host, port } = proxy ?? facts;
  return {
    config: { apiEndpoint: `${host}:${port}`, subscription: needs.name } satisfies PubsubConfig,
    publish: (messages) =>
      made.publish(
        messages.map(({ id, key, body }) => ({
          data: Buffer.from(body),
          attributes: id === undefined ? {} : { id },
          orderingKey: ordered ? key : "",
        })),
      ),
    unsettled: () => unacknowledged(facts.countUrl, made.topic),
    // HTTP/2 compresses the name of a call, so the proxy cannot tell an acknowledgement.
    ...(proxy === undefined ? {} : { restart: () => outage(proxy), line: lineThrough(proxy) }),
    ...(needs.shortLease ? { leaseMs: ackDeadlineSeconds * 1_000 } : {}),
  };
}
