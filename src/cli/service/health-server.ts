import { once } from "node:events";
import type { AddressInfo } from "node:net";
import type { RequestListener } from "node:http";
import { InvalidArgumentError } from "commander";
import { hasCode } from "../../errors.ts";
import { keepAliveMs } from "../../util/keep-alive.ts";
import { UsageError } from "../exit-codes.ts";

/** Where health or metrics are served. */
export interface HttpAddress {
  readonly host: string;
  readonly port: number;
}

export interface HttpServer extends AsyncDisposable {
  /** With the actual port if port 0 was given. */
  readonly address: HttpAddress;
}

/** An option's value as an address: `8080`, `0.0.0.0:8080`, `[::]:8080`. Without a host it is 127.0.0.1. */
export function httpAddress(text: string): HttpAddress {
  const match = /^(?:(\[[0-9a-f:.]+\]|[\w.-]+):)?(\d{1,5})$/i.exec(text);
  const port = Number(match?.[2]);
  if (match === null || port > 65_535) {
    throw new InvalidArgumentError("It must be a port, or host:port, such as 8080 or 0.0.0.0:8080.");
  }
  return { host: (match[1] ?? "127.0.0.1").replace(/^\[|\]$/g, ""), port };
}

/** Answers any request with the health as JSON: 200, or 503 while it is unhealthy. Throws a usage error if the port is taken. */
export const serveHealth = (
  address: HttpAddress,
  health: () => { readonly well: boolean; readonly body: unknown },
): Promise<HttpServer> =>
  serve(address, (_request, response) => {
    const { well, body } = health();
    response.writeHead(well ? 200 : 503, { "content-type": "application/json", "cache-control": "no-store" });
    response.end(`${JSON.stringify(body)}\n`);
  });

/** Answers requests with `listener`. Throws a usage error if the port is taken. */
export async function serve({ host, port }: HttpAddress, listener: RequestListener): Promise<HttpServer> {
  const server = process.getBuiltinModule("node:http").createServer(listener);
  server.keepAliveTimeout = keepAliveMs;
  await once(server.listen(port, host), "listening").catch((error: unknown) => {
    if (!hasCode(error, "EADDRINUSE")) throw error;
    throw new UsageError(`Another program uses port ${port} of ${host}. Choose another port.`);
  });
  return {
    address: { host, port: (server.address() as AddressInfo).port },
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await new Promise<void>((resolve) => void server.close(() => resolve()));
    },
  };
}
