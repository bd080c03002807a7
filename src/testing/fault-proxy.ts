import { connect, createServer, type AddressInfo, type Socket } from "node:net";

/** A TCP proxy in front of a server, which breaks connections when told to. */
export interface FaultProxy {
  readonly host: string;
  readonly port: number;
  /** Delays each direction by this much, in milliseconds. Default 0. */
  latencyMs: number;
  /** No fault or hold meets what a client sends from something that contains `from`, up to and with something that contains `to`. */
  spared?: { readonly from: string; readonly to: RegExp };
  /**
   * Cuts the connection when the client next sends something that contains `text`. The server never gets it. `first` is called before
   * the cut.
   */
  cutBefore(text: RegExp, first: () => void): void;
  /** Passes on what the client sends that contains `text`, and cuts the connection when the server answers it. */
  dropReplyTo(text: RegExp, first: () => void): void;
  /** Keeps back all that a client sends, from something that contains `text` on, until `release`. */
  holdFrom(text: RegExp): Hold;
  /** Forgets a fault that has not happened. */
  heal(): void;
  close(): Promise<void>;
}

export interface Hold {
  /** Resolves when the first client is kept back. */
  readonly begun: Promise<void>;
  /** How many clients are kept back now. */
  count(): number;
  /** Passes on what was kept back, and keeps back nothing more. Twice is harmless. */
  release(): void;
}

interface Fault {
  readonly kind: "cut" | "drop";
  readonly text: RegExp;
  readonly first: () => void;
}

const contains = (bytes: Buffer, text: string | RegExp): boolean =>
  typeof text === "string" ? bytes.includes(text) : text.test(bytes.toString("latin1"));

/** Starts a proxy on a free port of the loopback interface. */
export async function startFaultProxy(
  target: { readonly host: string; readonly port: number } | { readonly path: string },
): Promise<FaultProxy> {
  let fault: Fault | null = null;
  let hold: { readonly text: RegExp; readonly keep: (passOn: () => void) => void } | null = null;
  const sockets = new Set<Socket>();
  const cut = (...pair: Socket[]) => pair.forEach((socket) => socket.destroy());

  const server = createServer((client) => {
    const upstream = connect(target);
    let repliesDie: Fault | null = null;
    let isSpared = false;
    for (const socket of [client, upstream]) {
      sockets.add(socket);
      socket.setNoDelay(true);
      socket.on("error", () => undefined);
      socket.on("close", () => {
        sockets.delete(socket);
        cut(client, upstream);
      });
    }
    client.on("data", (bytes: Buffer) => {
      if (proxy.spared !== undefined && (isSpared || contains(bytes, proxy.spared.from))) {
        isSpared = !contains(bytes, proxy.spared.to);
        return pass(upstream, bytes);
      }
      if (fault !== null && contains(bytes, fault.text)) {
        const met = fault;
        fault = null;
        if (met.kind === "cut") {
          met.first();
          return cut(client, upstream);
        }
        repliesDie = met;
      }
      if (hold === null || !contains(bytes, hold.text)) return pass(upstream, bytes);
      client.pause();
      hold.keep(() => {
        pass(upstream, bytes);
        client.resume();
      });
    });
    upstream.on("data", (bytes: Buffer) => {
      if (repliesDie === null) return pass(client, bytes);
      repliesDie.first();
      cut(client, upstream);
    });
  });

  function pass(to: Socket, bytes: Buffer): void {
    if (proxy.latencyMs === 0) to.write(bytes);
    else setTimeout(() => to.writable && to.write(bytes), proxy.latencyMs);
  }

  function holdFrom(text: RegExp): Hold {
    const kept: (() => void)[] = [];
    return {
      begun: new Promise((resolve) => {
        hold = { text, keep: (passOn) => resolve(void kept.push(passOn)) };
      }),
      count: () => kept.length,
      release() {
        hold = null;
        for (const passOn of kept.splice(0)) passOn();
      },
    };
  }

  const proxy: FaultProxy = {
    host: "127.0.0.1",
    port: 0,
    latencyMs: 0,
    cutBefore: (text, first) => void (fault = { kind: "cut", text, first }),
    dropReplyTo: (text, first) => void (fault = { kind: "drop", text, first }),
    holdFrom,
    heal: () => void (fault = null),
    close() {
      cut(...sockets);
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };

  await new Promise<void>((resolve) => server.listen(0, proxy.host, resolve));
  // Its connections keep the process alive, and nothing else.
  server.unref();
  return Object.assign(proxy, { port: (server.address() as AddressInfo).port });
}
