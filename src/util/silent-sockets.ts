import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";

const channel = "net.client.socket";
const connecting = new AsyncLocalStorage<symbol>();

/**
 * Calls a function that connects. If it rejects, or `signal` aborts first, this destroys the sockets that it has opened and that have
 * received nothing. Clients such as amqplib have no way to cancel a connect, and their socket would keep the process alive. A socket
 * that has received something stays open, because it may belong to a pool that others use.
 */
export async function closingSilentSockets<T>(
  connect: () => T | Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const own = Symbol("connecting");
  const sockets = new Set<Socket>();

  function destroySilent(): void {
    for (const socket of sockets) {
      // Without an error, some clients would go on waiting.
      if (socket.bytesRead === 0) socket.on("error", () => undefined).destroy(new Error("Connect aborted"));
    }
    sockets.clear();
  }

  function onSocket(message: unknown): void {
    if (connecting.getStore() !== own) return;
    const { socket } = message as { readonly socket: Socket };
    sockets.add(socket.once("close", () => sockets.delete(socket)));
    // The client tries another address. Node publishes a socket before it connects, which would undo a destroy.
    if (signal.aborted) queueMicrotask(destroySilent);
  }

  subscribe(channel, onSocket);
  signal.addEventListener("abort", destroySilent);
  try {
    return await connecting.run(own, connect);
  } catch (error) {
    destroySilent();
    throw error;
  } finally {
    unsubscribe(channel, onSocket);
    signal.removeEventListener("abort", destroySilent);
    sockets.clear();
  }
}
