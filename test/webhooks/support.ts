import { createHmac } from "node:crypto";
import { createServer, request, type IncomingHttpHeaders, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { Webhook } from "../../src/index.ts";
import type { HttpReceiver, RequestHandler } from "../../src/http.ts";
import { toNodeListener } from "../../src/http.ts";
import type { Handler } from "../../src/inbox/handler.ts";
import type { OpenRoute } from "../../src/consumer/open-route.ts";
import type { Work, WorkOptions } from "../../src/inbox/run/work.ts";
import type { ReceiverOptions } from "../../src/webhooks/http-options.ts";
import { tuning } from "../../src/util/tuning.ts";
import { testInbox, type TestInbox, type TestInboxOptions } from "../inbox/support.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";

export interface Answered {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface HttpCase extends TestInbox {
  readonly receiver: TestReceiver;
  readonly port: number;
  readonly send: (request: Sent) => Promise<Answered>;
}

export interface Sent {
  readonly headers?: Readonly<Record<string, string | string[]>>;
  readonly body?: string | Uint8Array;
  readonly method?: string;
  readonly path?: string;
}

/** Writes one row for each message it is given. */
export const record: RequestHandler = async ({ id }, { tx }) => {
  await tx.query("insert into applied (message_id) values ($1)", [id]);
};

export interface CaseOptions extends Webhook {
  /** The route's format. */
  readonly identity: ReceiverOptions["identity"];
  readonly handler?: RequestHandler;
  /** Milliseconds since 1970. */
  readonly now?: () => number;
}

/** A route's receiver, with the route and the function that starts its worker. */
export interface TestReceiver extends HttpReceiver {
  readonly route: OpenRoute;
  work(options?: WorkOptions): Work;
}

/** The receiver of a route with a webhook, as one process has it. `more`: other options of the route or its consumer. */
export function testReceiver(
  { inboxWith }: Pick<TestInbox, "inboxWith">,
  options: CaseOptions,
  more: TestInboxOptions = {},
): TestReceiver {
  const { handler = record } = options;
  return receiverOf(inboxWith({ ...routeOptionsOf(options), ...more }).open(handler as Handler));
}

function routeOptionsOf({ now = Date.now, identity: format, handler: _, ...webhook }: CaseOptions) {
  return { format, webhook: { ...webhook, ...{ [tuning]: { now } } } };
}

const receiverOf = (route: OpenRoute): TestReceiver =>
  Object.assign(route.receiver(), { route, work: route.work.bind(route) });

/** A route with a webhook on its own server. */
export async function httpCase(t: Scope, options: CaseOptions): Promise<HttpCase> {
  const { handler = record } = options;
  const test = await testInbox(t, routeOptionsOf(options));
  const receiver = receiverOf(test.inbox.open(handler as Handler));
  const port = await listen(t, createServer(toNodeListener(receiver)));
  return { ...test, receiver, port, send: (sent) => send(port, sent) };
}

/** Serves on a free port of the loopback interface until the test ends. */
export async function listen(t: Scope, server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestEnd(t, () => {
    server.closeAllConnections();
    return new Promise<void>((resolve) => server.close(() => resolve()));
  });
  return (server.address() as AddressInfo).port;
}

/** Sends a request on a connection of its own and resolves with the whole answer. */
export function send(
  port: number,
  { headers, body = "", method = "POST", path = "/in" }: Sent,
): Promise<Answered> {
  return new Promise((resolve, reject) => {
    const sent = request({ host: "127.0.0.1", port, method, path, headers, agent: false }, (answer) => {
      const chunks: Buffer[] = [];
      answer.on("data", (chunk: Buffer) => chunks.push(chunk));
      answer.on("error", reject);
      answer.on("end", () =>
        resolve({ status: answer.statusCode!, headers: answer.headers, body: Buffer.concat(chunks) }),
      );
    });
    sent.on("error", reject);
    sent.end(body);
  });
}

export const problemIn = ({ body, headers }: Answered): { code: string; status: number; title: string } => {
  if (headers["content-type"] !== "application/problem+json")
    throw new Error(`No problem: ${body.toString()}`);
  return JSON.parse(body.toString()) as { code: string; status: number; title: string };
};

/** A Stripe-Signature for a body at a time in seconds. */
export const stripeSignature = (secret: string, time: number, body: string | Uint8Array): string =>
  `t=${time},v1=${createHmac("sha256", secret).update(`${time}.`).update(body).digest("hex")}`;
