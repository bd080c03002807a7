import { jetstreamManager } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { chosenHome, programPath, startBroker, type Broker } from "./broker.ts";

const host = "127.0.0.1";

export interface NatsFacts {
  readonly host: string;
  readonly port: number;
  readonly url: string;
}

/** Starts nats-server with JetStream. TEST_NATS chooses another version than the system's. */
export const startNats = (): Promise<Broker<NatsFacts>> =>
  startBroker(["client"], async (directory, { client: port = 0 }) => {
    const config = join(directory, "nats.conf");
    writeFileSync(
      config,
      `listen: "${host}:${port}"\njetstream { store_dir: "${directory}", max_mem: 256MB, max_file: 4GB }\n`,
    );
    const url = `nats://${host}:${port}`;
    const home = chosenHome("nats");
    const program = home ? join(home, "nats-server") : programPath("nats-server");
    return {
      facts: { host, port, url },
      commands: [{ program, args: ["-c", config] }],
      async check() {
        const connection = await connect({ servers: url, reconnect: false, timeout: 2_000 });
        await jetstreamManager(connection).finally(() => connection.close());
      },
    };
  });

/** The server that NATS_URL names. */
export function givenNats(): NatsFacts | undefined {
  const url = process.env["NATS_URL"];
  if (!url) return undefined;
  const { hostname, port } = new URL(url);
  return { host: hostname, port: Number(port || "4222"), url };
}
