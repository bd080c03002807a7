import { Option } from "commander";
import type { Store } from "../../store/store.ts";
import { prometheus } from "../../integrations/telemetry/prometheus.ts";
import { httpAddress, serve, type HttpAddress, type HttpServer } from "./health-server.ts";
import { loggerFor, type Io } from "../io.ts";

/** `--metrics`, the same for every command that keeps running. */
export const metricsOption = (): Option =>
  new Option(
    "--metrics <address>",
    "serve Prometheus metrics on this port or host:port (default host: 127.0.0.1)",
  ).argParser(httpAddress);

/**
 * Answers any request with the metrics, as Prometheus reads them. Without a store, only those of this process. Throws a usage error if
 * the port is taken.
 */
export async function serveMetrics(
  io: Io,
  address: HttpAddress,
  store: Store | undefined,
): Promise<HttpServer> {
  const metrics = prometheus({ store, logger: loggerFor(io) });
  const server = await serve(address, (_request, response) => {
    void metrics.page().then((page) => {
      response.writeHead(200, { "content-type": "text/plain; version=0.0.4; charset=utf-8" });
      response.end(page);
    });
  });
  const { host, port } = server.address;
  io.say(`Metrics at http://${host.includes(":") ? `[${host}]` : host}:${port}/metrics`);
  return {
    address: server.address,
    async [Symbol.asyncDispose]() {
      metrics.stop();
      await server[Symbol.asyncDispose]();
    },
  };
}
