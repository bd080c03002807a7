import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";

/** The URL of a proxy in this process that holds back what clients send. */
export async function delayed({
  url,
  delayMs,
}: {
  readonly url: string;
  readonly delayMs: number;
}): Promise<string> {
  if (delayMs === 0) return url;
  const { hostname, port } = new URL(url);
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect({ host: hostname, port: Number(port || 5432), noDelay: true });
    client.on("data", (bytes) => setTimeout(() => server.write(bytes), delayMs));
    server.pipe(client);
    for (const socket of [client, server]) socket.on("error", () => undefined).unref();
  });
  await once(proxy.listen(0, "127.0.0.1").unref(), "listening");
  return Object.assign(new URL(url), { host: `127.0.0.1:${(proxy.address() as AddressInfo).port}` }).href;
}
