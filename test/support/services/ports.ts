import { createSocket } from "node:dgram";
import { randomInt } from "node:crypto";
import { createServer } from "node:net";

/**
 * Finds free ports of 127.0.0.1, by these names. They lie below the range that systems use for outgoing connections, so
 * that a broker that was killed finds its port free when it starts again. No other test process gets them.
 */
export async function freePorts(names: readonly string[]): Promise<Readonly<Record<string, number>>> {
  const found: Record<string, number> = {};
  for (const name of names) {
    let port = randomInt(15_000, 31_000);
    while (!(await reserve(port)) || !(await isFree(port))) port = randomInt(15_000, 31_000);
    found[name] = port;
  }
  return found;
}

/** Holds the UDP port of this number, which nothing else uses, until this process ends. */
function reserve(port: number): Promise<boolean> {
  const socket = createSocket("udp4").unref();
  return new Promise((resolve) => {
    socket.once("error", () => socket.close(() => resolve(false)));
    socket.bind({ port, address: "127.0.0.1", exclusive: true }, () => resolve(true));
  });
}

/** Whether nothing listens on a port of 127.0.0.1. */
export function isFree(port: number): Promise<boolean> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once("error", () => resolve(false));
    server.listen({ port, host: "127.0.0.1", exclusive: true }, () => server.close(() => resolve(true)));
  });
}
