import type { AddressInfo } from "node:net";

export interface SqsFacts {
  readonly host: string;
  readonly port: number;
  readonly endpoint: string;
  readonly region: string;
  readonly credentials: { readonly accessKeyId: string; readonly secretAccessKey: string };
}

/** Starts an SQS server in this process. It holds its messages in memory. */
export async function startSqs(): Promise<{ readonly facts: SqsFacts; remove(): Promise<void> }> {
  const { buildApp } = await import("fauxqs");
  const app = buildApp({ logger: false });
  // It names queues by a host that not every machine can resolve, and knows them only by that name.
  let origin = "";
  app.addHook("onSend", async (_request, _reply, body) =>
    typeof body === "string" ? body.replaceAll(origin, endpoint) : body,
  );
  app.addHook("preHandler", async ({ body }) => {
    const named = body as { QueueUrl?: string } | undefined;
    if (named?.QueueUrl !== undefined) named.QueueUrl = named.QueueUrl.replace(/^http:\/\/[^/]+/, origin);
  });
  await app.listen({ host: "127.0.0.1", port: 0 });
  const { port } = app.server.address() as AddressInfo;
  const endpoint = `http://127.0.0.1:${port}`;
  origin = `http://sqs.us-east-1.localhost:${port}`;
  return {
    facts: factsOf(endpoint),
    async remove() {
      app.server.closeAllConnections();
      await app.close();
    },
  };
}

/** The server that SQS_ENDPOINT names, with the credentials of the environment. */
export function givenSqs(): SqsFacts | undefined {
  const endpoint = process.env["SQS_ENDPOINT"];
  return endpoint ? factsOf(endpoint) : undefined;
}

function factsOf(endpoint: string): SqsFacts {
  const { hostname, port, protocol } = new URL(endpoint);
  const { AWS_REGION, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY } = process.env;
  return {
    host: hostname,
    port: Number(port || (protocol === "https:" ? "443" : "80")),
    endpoint,
    region: AWS_REGION || "us-east-1",
    credentials: {
      accessKeyId: AWS_ACCESS_KEY_ID || "test",
      secretAccessKey: AWS_SECRET_ACCESS_KEY || "test",
    },
  };
}
