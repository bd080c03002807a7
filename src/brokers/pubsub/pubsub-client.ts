// Public types must not name those of Google's package. Most users have not installed it.
import { invalidOption } from "../../errors.ts";
import { refuseOption } from "../../util/options/refuse-option.ts";

/** What the inbox uses of `new PubSub()` of `@google-cloud/pubsub`. */
export interface PubsubClient {
  readonly projectId: string;
  readonly isEmulator: boolean;
  getClientConfig(): Promise<object>;
}

export type Kind = "subscription" | "topic";

/** Checks the client, and the name of a subscription or topic. Returns the name without its project. Throws `invalid-option`. */
export function checkResource(client: unknown, kind: Kind, name: unknown): string {
  // The value is not shown, because a client's options may hold a key.
  if (typeof (client as Partial<PubsubClient> | undefined)?.getClientConfig !== "function")
    throw invalidOption("client must be new PubSub() of @google-cloud/pubsub.");
  const form = new RegExp(`^(?:projects/[^/\\s]+/${kind}s/)?([a-z][\\w.~+%-]{2,254})$`, "i");
  return (
    (typeof name === "string" ? form.exec(name)?.[1] : undefined) ??
    refuseOption(`${kind} must be a name, such as orders or projects/shop/${kind}s/orders`, name)
  );
}
