import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { pipeline } from "node:stream";
import { onTestEnd, type Scope } from "./cleanup.ts";

const backendKeyData = "K".charCodeAt(0);

async function* withoutKey(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let rest: Buffer | undefined = Buffer.alloc(0);
  for await (const chunk of chunks) {
    if (rest === undefined) yield chunk;
    else rest = Buffer.concat([rest, chunk]);
    while (rest !== undefined && rest.length >= 5 && rest.length > rest.readInt32BE(1)) {
      const end: number = 1 + rest.readInt32BE(1);
      const isKey: boolean = rest[0] === backendKeyData;
      yield isKey ? rest.subarray(end) : rest.subarray(0, end);
      rest = isKey ? undefined : rest.subarray(end);
    }
  }
}

/** Resolves with the URL of a proxy that announces no process id, like RDS Proxy. It ends with the test. */
export async function keylessProxy(t: Scope, url: string): Promise<string> {
  const { hostname: host, port } = new URL(url);
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect({ host, port: Number(port || 5432), noDelay: true });
    client.on("close", () => server.destroy()).pipe(server);
    pipeline(server, withoutKey, client, () => client.destroy());
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  onTestEnd(t, () => void proxy.close());
  return Object.assign(new URL(url), { host: `127.0.0.1:${(proxy.address() as AddressInfo).port}` }).href;
}
