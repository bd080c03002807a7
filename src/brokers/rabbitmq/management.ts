import { InboxError, invalidOption } from "../../errors.ts";
import { property, propertyText } from "../../message/property.ts";
import { anObjectWith, anything, aText, required, type Rule } from "../../util/options/option-rules.ts";

/** Where RabbitMQ's management plugin listens. */
export interface Management {
  /** Such as `http://localhost:15672`, without credentials. */
  readonly url: string;
  /** The user of the management API. Default `guest`. */
  readonly username?: string | undefined;
  /** That user's password. Default `guest`. */
  readonly password?: string | undefined;
  /** The queue's virtual host. Default `/`. */
  readonly vhost?: string | undefined;
}

/** A queue as the management API describes it. */
export interface QueueDescription {
  readonly type: "classic" | "quorum" | "stream" | undefined;
  /** The delivery limit in force. RabbitMQ 4 tells it, once it has statistics of the queue. */
  readonly deliveryLimit: unknown;
  /** Whether the API has reported the policy, even an empty one. It does so with the queue's first statistics. */
  readonly reportsPolicy: boolean;
  /** The values of a setting, such as `message-ttl`, in the queue's arguments and in its policy. */
  settings(name: string): readonly unknown[];
  /** The smallest number among them: if arguments and policy both set a limit, RabbitMQ uses the smaller one. */
  smallest(name: string): number | undefined;
}

const answerTimeoutMs = 5_000;

/** The rule for a `Management`. No error shows the URL or the password. */
export const aManagement: Rule = anObjectWith<Management>({
  url: required(checkUrl),
  username: aText,
  password: anything,
  vhost: aText,
});

/** Throws `invalid-option` for a URL with credentials: sooner or later it would end up in a log. */
function checkUrl(text: unknown): void {
  const url = typeof text === "string" && URL.canParse(text) ? new URL(text) : undefined;
  if (url !== undefined && /^https?:$/.test(url.protocol) && url.username === "" && url.password === "")
    return;
  throw invalidOption(
    "management.url must be an http or https URL without credentials; put them into management.username and management.password.",
  );
}

/** Asks for a queue. Rejects with `source-failed` if the API refuses; the text contains no credentials. */
export async function describeQueue(management: Management, queue: string): Promise<QueueDescription> {
  const answer = await askManagement(management, ["queues", queue]);
  const queueArguments = property(answer, "arguments");
  const policy = property(answer, "effective_policy_definition");
  const type = property(answer, "type") ?? property(queueArguments, "x-queue-type");
  const settings = (name: string): readonly unknown[] =>
    [property(queueArguments, `x-${name}`), property(policy, name)].filter(
      (value) => value !== undefined && value !== null,
    );
  return {
    type: type === "classic" || type === "quorum" || type === "stream" ? type : undefined,
    deliveryLimit: property(answer, "delivery_limit"),
    reportsPolicy: policy !== undefined && policy !== null,
    settings,
    smallest: (name) =>
      settings(name)
        .filter((value) => typeof value === "number")
        .sort((a, b) => a - b)[0],
  };
}

/** Lists the queues to which an exchange can route, directly or through other exchanges. */
export async function queuesBehind(management: Management, exchange: string): Promise<readonly string[]> {
  const queues = new Set<string>();
  const exchanges = new Set([exchange]);
  // A set can grow while it is iterated, so this also visits the exchanges found on the way.
  for (const source of exchanges) {
    const bindings = await askManagement(management, ["exchanges", source, "bindings", "source"]);
    if (!Array.isArray(bindings)) {
      throw new InboxError(
        "source-failed",
        `The management API did not list the bindings of exchange ${source}.`,
      );
    }
    for (const binding of bindings as readonly unknown[]) {
      const destination = propertyText(binding, "destination");
      if (destination === undefined) continue;
      const isExchange = property(binding, "destination_type") === "exchange";
      (isExchange ? exchanges : queues).add(destination);
    }
  }
  return [...queues].sort();
}

/** Whether an exchange certainly drops all that it gets: it does not exist, or has neither a binding nor an alternate exchange. Never rejects. */
export async function isDeadEnd(management: Management, exchange: string): Promise<boolean> {
  try {
    const answer = await askManagement(management, ["exchanges", exchange]);
    // A policy may name an alternate exchange too.
    const mayPassOn =
      property(property(answer, "arguments"), "alternate-exchange") ?? property(answer, "policy");
    if (mayPassOn) return false;
    const bindings = await askManagement(management, ["exchanges", exchange, "bindings", "source"]);
    return Array.isArray(bindings) && bindings.length === 0;
  } catch (error) {
    return property(property(error, "cause"), "status") === 404;
  }
}

/** Asks for something in the virtual host: its kind, its name, and perhaps a part of it. */
async function askManagement(
  management: Management,
  [kind, ...path]: readonly [string, ...string[]],
): Promise<unknown> {
  const { url, username = "guest", password = "guest", vhost = "/" } = management;
  const relative = `api/${[kind, vhost, ...path].map(encodeURIComponent).join("/")}`;
  const token = Buffer.from(`${username}:${password}`).toString("base64");
  const response = await fetch(new URL(relative, `${url.replace(/\/+$/, "")}/`), {
    headers: { authorization: `Basic ${token}` },
    signal: AbortSignal.timeout(answerTimeoutMs),
  });
  if (response.ok) return response.json();
  await response.body?.cancel();
  throw new InboxError("source-failed", `The management API answered ${response.status} for ${relative}.`, {
    cause: { status: response.status },
  });
}
