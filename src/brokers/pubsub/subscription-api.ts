import type { protos, v1 } from "@google-cloud/pubsub";
import type { Connection } from "./connect.ts";
import { hasStatus, isUnreachable } from "./grpc-status.ts";

export type Subscriber = Connection<v1.SubscriberClient>;
export type Pulled = protos.google.pubsub.v1.IReceivedMessage;
export type Subscription = protos.google.pubsub.v1.ISubscription;

type CancellablePull = (
  request: object,
  options: object,
) => Promise<[protos.google.pubsub.v1.IPullResponse]> & { cancel(): void };

const callTimeoutMs = 10_000;
const pullTimeoutMs = 60_000;

/** The options of a call that the client does not repeat. Repeated calls report an outage as a timeout. */
export const once = (timeout = callTimeoutMs) => ({ timeout, retry: { retryCodes: [] } });

/** Asks for the settings of a subscription. Needs the permission `pubsub.subscriptions.get`. */
export async function readSubscription({ service, name }: Subscriber): Promise<Subscription> {
  const request = { subscription: name };
  // The client's own retries would make a wrong address look like silence.
  const [subscription] = await service.getSubscription(request, once()).catch((error: unknown) => {
    if (isUnreachable(error) || !hasStatus(error, "UNAVAILABLE", "UNKNOWN", "ABORTED")) throw error;
    return service.getSubscription(request, { timeout: callTimeoutMs });
  });
  return subscription;
}

/** Waits for up to `maxMessages` messages. Resolves with none if the time is over, or `signal` aborts. */
export async function pull(
  { service, name }: Subscriber,
  maxMessages: number,
  signal: AbortSignal,
): Promise<readonly Pulled[]> {
  const headers = { "x-goog-request-params": `subscription=${encodeURIComponent(name)}` };
  // `service.pull` hides `cancel`. A stop would then have to wait until an idle pull ends.
  const call = (service.innerApiCalls["pull"] as CancellablePull)(
    { subscription: name, maxMessages },
    { ...once(pullTimeoutMs), otherArgs: { headers } },
  );
  const cancel = (): void => call.cancel();
  signal.addEventListener("abort", cancel);
  try {
    const [{ receivedMessages }] = await call;
    return receivedMessages ?? [];
  } catch (error) {
    if (signal.aborted || hasStatus(error, "DEADLINE_EXCEEDED")) return [];
    throw error;
  } finally {
    signal.removeEventListener("abort", cancel);
  }
}

/** Acknowledges messages. While Pub/Sub is unavailable, the client repeats the call for 10 seconds. */
export async function acknowledge({ service, name }: Subscriber, ackIds: string[]): Promise<void> {
  await service.acknowledge({ subscription: name, ackIds }, { timeout: callTimeoutMs });
}

/** Tells Pub/Sub to deliver messages again after so many seconds from now, unless they are acknowledged. */
export async function setDeadline(
  { service, name }: Subscriber,
  ackIds: string[],
  seconds: number,
): Promise<void> {
  await service.modifyAckDeadline({ subscription: name, ackIds, ackDeadlineSeconds: seconds }, once());
}

/** Converts a duration or a timestamp of the API to milliseconds. */
export const millisecondsIn = (
  time: protos.google.protobuf.IDuration | null | undefined,
): number | undefined =>
  time ? Number(time.seconds ?? 0) * 1_000 + Math.floor((time.nanos ?? 0) / 1_000_000) : undefined;
