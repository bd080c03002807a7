import { request, type IncomingMessage } from "node:http";
import type { Answer, Destination, Effect } from "transactional-inbox/relay";
import { throughPlainNats } from "../../plain-nats.ts";
import { destinationNames, now, rateLimit, retryOf, type Report, type Start } from "../protocol.ts";
import type { Product } from "../release.ts";

const secret = `whsec_${Buffer.alloc(24, 1).toString("base64")}`;

/** The relay's destinations: a built-in one for HTTP, or functions that call the same server. */
export function destinationsOf(
  { relay }: Product,
  start: Pick<Start, "setup" | "destinationUrl" | "process">,
  report: (what: Report) => void,
): Record<string, Destination> {
  const { setup, destinationUrl } = start;
  const idempotencyWindowMs = setup.maxElapsedMs === undefined ? 7_200_000 : setup.maxElapsedMs / 2;
  const options = {
    timeoutMs: setup.callTimeoutMs,
    retry: { ...retryOf(setup), ...(setup.statesWindow === true && { idempotencyWindowMs }) },
    ...(setup.rateLimit && { rateLimit }),
  };
  const headers = { "x-process": String(start.process) };

  async function deliver(effect: Effect, { signal }: { readonly signal: AbortSignal }): Promise<Answer> {
    const { destination, tenant, digest, payload } =
      setup.plainNats === true ? await throughPlainNats(relay.natsDestination, effect, { signal }) : effect;
    report({ kind: "called", destination, tenant, at: now() });
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const how = { method: "POST", signal, headers: { ...headers, "idempotency-key": digest } };
      request(`${destinationUrl}/${destination}`, how, (answer) => resolve(answer.resume()))
        .on("error", reject)
        .end(payload);
    }).catch((error: Error) => error);
    if (response instanceof Error) return relay.again(response, { ambiguous: true, fault: "destination" });
    const status = response.statusCode!;
    if (status === 200) return relay.sent();
    const error = new Error(`The destination answered ${status}.`);
    if (status === 400) return relay.refused(error);
    if (status !== 429) return relay.again(error, { ambiguous: status >= 500 });
    const forMs = 1_000 * Number(response.headers["retry-after"]);
    // By then the relay has read the answer.
    const at = now();
    setImmediate(() => report({ kind: "told to wait", destination, at: now(), forMs: at + forMs - now() }));
    return relay.again(error, { fault: "destination", pauseMs: forMs });
  }

  function destinationAt(url: string) {
    if (setup.destinations === "function") return { deliver, ...options };
    if (setup.sendsWebhooks !== true) return relay.httpDestination({ url, headers, ...options });
    const endpoint = () => Promise.resolve({ url, secret });
    return relay.webhookDestination({ endpoint, allowPrivateAddresses: true, headers, ...options });
  }

  return Object.fromEntries(
    destinationNames.map((name) => [name, destinationAt(`${destinationUrl}/${name}`)]),
  );
}
