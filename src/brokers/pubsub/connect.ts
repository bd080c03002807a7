import type * as Sdk from "@google-cloud/pubsub";
import { InboxError, ignore } from "../../errors.ts";
import { errorToLog } from "../../message/error-text.ts";
import { importPackage } from "../../util/import-package.ts";
import type { Kind, PubsubClient } from "./pubsub-client.ts";

type Config = ConstructorParameters<typeof Sdk.v1.SubscriberClient>[0];

/** A client of Pub/Sub's own API, for one subscription or topic. Close it when you are done. */
export interface Connection<Service> {
  readonly service: Service;
  /** The full name, such as `projects/shop/topics/orders`. */
  readonly name: string;
}

/** A connection for one topic. */
export type Publisher = Connection<Sdk.v1.PublisherClient>;

/** Connects to a subscription. Rejects with `missing-package`, or with `source-failed` if there is no project or no credentials. */
export const connectSubscriber = (
  client: PubsubClient,
  name: string,
): Promise<Connection<Sdk.v1.SubscriberClient>> =>
  connect(client, { kind: "subscription", name }, (v1, config) => new v1.SubscriberClient(config));

/** The same for a topic. */
export const connectPublisher = (client: PubsubClient, name: string): Promise<Publisher> =>
  connect(client, { kind: "topic", name }, (v1, config) => new v1.PublisherClient(config));

async function connect<Service extends { initialize(): Promise<unknown> }>(
  client: PubsubClient,
  { kind, name }: { readonly kind: Kind; readonly name: string },
  create: (v1: typeof Sdk.v1, config: Config) => Service,
): Promise<Connection<Service>> {
  const { v1 } = await importPackage<typeof Sdk>("@google-cloud/pubsub");
  try {
    const config = await client.getClientConfig();
    // An emulator needs no credentials. The client would still search for them, only to learn their domain.
    const domain = client.isEmulator ? { clientOptions: { universeDomain: "googleapis.com" } } : {};
    const service = create(v1, { ...domain, ...config });
    // If the first call did this, missing credentials would end the process with an unhandled rejection.
    await service.initialize();
    if (name.includes("/")) return { service, name };
    if (!client.projectId)
      throw new Error(`it has no project. Give it a projectId, or the ${kind}'s full name`);
    return { service, name: `projects/${client.projectId}/${kind}s/${name}` };
  } catch (cause) {
    throw new InboxError("source-failed", `The Pub/Sub client cannot be used: ${errorToLog(cause)}`, {
      cause,
    });
  }
}

/** Ends a connection. Never rejects. */
export const disconnect = ({ service }: Connection<{ close(): Promise<void> }>): Promise<void> =>
  service.close().catch(ignore);
