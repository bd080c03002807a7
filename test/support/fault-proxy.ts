import { connect, createServer, type AddressInfo, type Socket } from "node:net";

import { onTestEnd, type Scope } from "./cleanup.ts";

/** A TCP proxy in front of a server, which breaks connections when told to. */
export interface FaultProxy {
  readonly host: string;
  readonly port: number;
  /** Delays each direction by this much, in milliseconds. Default 0. */
  latencyMs: number;
  /**
   * Cuts the connection when the client next sends something that contains `text`. The server never gets it. */
  cutBefore(text: string | RegExp): void;
  /** Passes on what the client sends that contains `text`, and cuts the connection when the server answers it. */
  dropReplyTo(text: string | RegExp): void;
  /** Passes on what the client sends that contains `text`, and keeps the answer back forever. */
  goSilentAfter(text: string): void;
  /** No connection that there is passes anything on any more, and none ends: as if the host had lost its power. */
  goSilent(): void;
  /** Forgets a fault that has not happened. */
  heal(): void;
  /** Cuts every connection there is. */
  cutAll(): void;
  /** While true every new connection is cut at once, as if nobody listened. Default false. */
  refuses: boolean;
  /** Connections of clients that are open now. */
  readonly connections: number;
  close(): Promise<void>;
}

interface Fault {
  readonly kind: "cut" | "drop" | "silence";
  readonly text: string | RegExp;
}

const contains = (bytes: Buffer, text: string | RegExp): boolean =>
  typeof text === "string" ? bytes.includes(text) : text.test(bytes.toString("latin1"));

/** Starts a proxy on this port of the loopback interface, or on a free one. */
export async function startFaultProxy(
  target: { readonly host: string; readonly port: number } | { readonly path: string },
  port = 0,
): Promise<FaultProxy> {
  let fault: Fault | null = null;
  const sockets = new Set<Socket>();
  let silences = 0;
  const cut = (...pair: Socket[]) => pair.forEach((socket) => socket.destroy());

  const server = createServer((client) => {
    if (proxy.refuses) return cut(client);
    const upstream = connect(target);
    let repliesDie: Fault | null = null;
    const begun = silences;
    for (const socket of [client, upstream]) {
      sockets.add(socket);
      socket.setNoDelay(true);
      socket.on("error", () => undefined);
      socket.on("close", () => {
        sockets.delete(socket);
        // One that is silent does not tell that it is gone, either.
        const isSilent = repliesDie?.kind === "silence" || begun < silences;
        if (socket === client || !isSilent) cut(client, upstream);
      });
    }
    client.on("data", (bytes: Buffer) => {
      if (begun < silences) return;
      if (fault !== null && contains(bytes, fault.text)) {
        const met = fault;
        fault = null;
        if (met.kind === "cut") return cut(client, upstream);
        repliesDie = met;
      }
      pass(upstream, bytes);
    });
    upstream.on("data", (bytes: Buffer) => {
      if (begun < silences) return;
      if (repliesDie?.kind === "drop") return cut(client, upstream);
      if (repliesDie === null) pass(client, bytes);
    });
  });

  function pass(to: Socket, bytes: Buffer): void {
    if (proxy.latencyMs === 0) to.write(bytes);
    else setTimeout(() => to.writable && to.write(bytes), proxy.latencyMs);
  }

  const proxy: FaultProxy = {
    host: "127.0.0.1",
    port: 0,
    latencyMs: 0,
    cutBefore: (text) => void (fault = { kind: "cut", text }),
    dropReplyTo: (text) => void (fault = { kind: "drop", text }),
    goSilentAfter: (text) => void (fault = { kind: "silence", text }),
    goSilent: () => void silences++,
    heal: () => void (fault = null),
    cutAll: () => cut(...sockets),
    refuses: false,
    // Each has one to the server, too.
    get connections() {
      return sockets.size / 2;
    },
    close() {
      cut(...sockets);
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };

  await new Promise<void>((resolve) => server.listen(port, proxy.host, resolve));
  // Its connections keep the process alive, and nothing else.
  server.unref();
  return Object.assign(proxy, { port: (server.address() as AddressInfo).port });
}

/** A proxy that ends with the test. */
export async function faultProxy(
  t: Scope,
  ...where: Parameters<typeof startFaultProxy>
): Promise<FaultProxy> {
  const proxy = await startFaultProxy(...where);
  onTestEnd(t, () => proxy.close());
  return proxy;
}
