import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { shop } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { confluentFor } from "../support/services/confluent.ts";

/** The database, and the name of a broker in the program. */
interface Case {
  readonly url: string;
  readonly broker: string;
}

const program = join(import.meta.dirname, "silent-broker-process.ts");

/** A server that accepts connections, and neither answers nor closes them. */
async function silentBroker(t: TestContext) {
  const sockets: Socket[] = [];
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.push(socket.on("error", () => undefined));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestEnd(t, () => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { server, port: (server.address() as AddressInfo).port };
}

function startProcess(t: TestContext, { url, broker }: Case, port: number) {
  const env = { ...process.env, BROKER: broker, BROKER_PORT: String(port), DATABASE_URL: url };
  const child = spawn(process.execPath, [program], { env });
  onTestEnd(t, () => void child.kill("SIGKILL"));
  let [stdout, stderr] = ["", ""];
  child.stderr.on("data", (chunk) => (stderr += chunk));
  const said = Promise.withResolvers<void>();
  child.stdout.on("data", (chunk) => {
    stdout += chunk;
    if (/^health/m.test(stdout)) said.resolve();
  });
  const closed = once(child, "close");
  return {
    child,
    listening: Promise.race([said.promise, closed]),
    /** Waits until the process has ended by itself, and compares what it has printed. */
    async ends(expected: RegExp) {
      const [code] = (await closed) as [number | null];
      assert.equal(code, 0, stderr);
      assert.match(stdout, expected, stdout + stderr);
    },
  };
}

test("a service whose broker does not answer", { concurrency: 7 }, async (all) => {
  const { url } = await shop(all);
  const played: Promise<void>[] = [];
  const brokers = ["rabbitmq", "nats", "sqs", "pubsub", "kafkajs", "confluent", "own"];
  const each = (name: string, play: (t: TestContext, one: Case) => Promise<void>): void => {
    for (const broker of brokers)
      played.push(
        all.test(`${broker}: ${name}`, { timeout: 90_000 }, async (t) => {
          if (broker !== "confluent" || confluentFor(t) !== undefined) await play(t, { url, broker });
        }),
      );
  };

  each("it runs as degraded, and its process ends after a stop", async (t, one) => {
    const { child, listening, ends } = startProcess(t, one, (await silentBroker(t)).port);
    await listening;
    child.kill("SIGTERM");
    await ends(/^health: degraded$/m);
  });

  each("a stop during the wait ends its process before it listens", async (t, one) => {
    const { server, port } = await silentBroker(t);
    const connected = once(server, "connection");
    const { child, ends } = startProcess(t, one, port);
    await connected;
    child.kill("SIGTERM");
    await ends(/^never listened$/m);
  });

  each("a refused connection ends the start", async (t, one) => {
    const { server, port } = await silentBroker(t);
    server.close();
    const { child, listening, ends } = startProcess(t, one, port);
    void listening.then(() => child.kill("SIGTERM"));
    await ends(/^start failed: .*(refused|transport failure)/im);
  });
  await Promise.all(played);
});
