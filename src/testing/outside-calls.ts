import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { ClientRequest } from "node:http";
import { Socket } from "node:net";
import type { Handler } from "../inbox/handler.ts";

/** Something that a handler did beside its transaction. */
export interface OutsideCall {
  /** The host and port, such as `api.example.com:443`. */
  readonly address: string;
  /** For people, such as `GET https://api.example.com/rates`. */
  readonly what: string;
}

/** Notes what handlers send over the network, whatever library they use. */
export interface OutsideCalls {
  /** The same handler, watched. */
  watched(handler: Handler): Handler;
  /** Returns what was seen while `work` ran. `inside`: the address of the handler's own database. */
  during(inside: string, work: () => Promise<void>): Promise<readonly OutsideCall[]>;
}

export function createOutsideCalls(): OutsideCalls {
  const handling = new AsyncLocalStorage<true>();
  const addresses = new WeakMap<Socket, string>();
  const seen = new Map<string, string>();

  const note = (address: string | undefined, what: string | undefined): void => {
    if (address === undefined || handling.getStore() === undefined) return;
    // A request says more than the connection that it uses.
    if (what !== undefined || !seen.has(address)) seen.set(address, what ?? `a connection to ${address}`);
  };
  const onFetch = (event: unknown): void => {
    const { request } = event as {
      request: { method?: string; origin?: string | URL; path?: string };
    };
    noteRequest(request.method, `${String(request.origin)}${request.path}`);
  };
  const onRequest = (event: unknown): void => {
    const { request } = event as { readonly request: ClientRequest };
    const host = String(request.getHeader("host") ?? request.host);
    noteRequest(request.method, `${request.protocol}//${host}${request.path}`);
  };
  const noteRequest = (method: string | undefined, text: string): void => {
    if (!URL.canParse(text)) return;
    const { protocol, hostname, port, origin, pathname } = new URL(text);
    // Without the query: it may hold a secret.
    note(`${hostname}:${port || (protocol === "https:" ? 443 : 80)}`, `${method} ${origin}${pathname}`);
  };

  /** A connection that was opened before is only seen when something is written to it. */
  function watchSockets(): () => void {
    const sockets = Socket.prototype as unknown as Record<
      "connect" | "write",
      (...args: unknown[]) => unknown
    >;
    const { connect, write } = sockets;
    const own = Object.hasOwn(sockets, "write");
    sockets.connect = function (this: Socket, ...args: unknown[]) {
      const address = addressOf(args);
      if (address !== undefined) addresses.set(this, address);
      note(address, undefined);
      return connect.apply(this, args);
    };
    sockets.write = function (this: Socket, ...args: unknown[]) {
      const remote =
        this.remoteAddress === undefined ? undefined : `${this.remoteAddress}:${this.remotePort}`;
      note(addresses.get(this) ?? remote, undefined);
      return write.apply(this, args);
    };
    return () => {
      sockets.connect = connect;
      if (own) sockets.write = write;
      else delete (sockets as Partial<typeof sockets>).write;
    };
  }

  return {
    watched: (handler) =>
      typeof handler === "function"
        ? (message, context) => handling.run(true, () => handler(message, context))
        : {
            handleBatch: (messages, context) =>
              handling.run(true, () => handler.handleBatch(messages, context)),
          },
    async during(inside, work) {
      const restore = watchSockets();
      subscribe("undici:request:create", onFetch);
      subscribe("http.client.request.start", onRequest);
      try {
        await work();
      } finally {
        restore();
        unsubscribe("undici:request:create", onFetch);
        unsubscribe("http.client.request.start", onRequest);
      }
      seen.delete(inside);
      const calls = [...seen].map(([address, what]) => ({ address, what }));
      seen.clear();
      return calls;
    },
  };
}

interface ConnectOptions {
  readonly host?: string;
  readonly port?: number | string;
  readonly path?: string;
}

/** Reads the arguments of `socket.connect`, which has three forms. */
function addressOf(args: readonly unknown[]): string | undefined {
  // `net.connect` passes them on as a list.
  const list = (Array.isArray(args[0]) ? args[0] : args) as readonly (ConnectOptions | string | number)[];
  const [first = {}, second] = list;
  if (typeof first === "object") {
    const { host = "localhost", port, path } = first;
    return path ?? (port === undefined ? undefined : `${host}:${port}`);
  }
  // A path, or a port and perhaps a host.
  if (!/^\d+$/.test(String(first))) return String(first);
  return `${typeof second === "string" ? second : "localhost"}:${first}`;
}
