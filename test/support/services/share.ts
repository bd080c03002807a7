import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { services, type ServiceName } from "./service.ts";

/**
 * Starts these brokers for the test files of a run, each when the first test asks for it. Tests find this server by
 * TEST_SERVICES. `GET /kafka` answers with the facts of the broker.
 */
export async function shareServices(names: readonly ServiceName[]): Promise<{ close(): Promise<void> }> {
  const started = new Map<ServiceName, ReturnType<(typeof services)[ServiceName]["start"]>>();
  const server = createServer((request, response) => {
    // A test that compiles blocks for longer than an idle connection is kept, and would then use a closed one.
    response.setHeader("connection", "close");
    const name = request.url?.slice(1) as ServiceName;
    if (!names.includes(name)) return response.writeHead(503).end("only npm run test:all starts it");
    const broker = started.get(name) ?? services[name].start();
    started.set(name, broker);
    broker.then(
      ({ facts }) => response.end(JSON.stringify(facts)),
      (error) => response.writeHead(503).end(String(error)),
    );
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  process.env["TEST_SERVICES"] = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    async close() {
      server.close();
      server.closeAllConnections();
      for (const broker of started.values())
        await broker.then(({ remove }) => remove()).catch(() => undefined);
    },
  };
}
