import net from "node:net";
import tls from "node:tls";
import type { ISocketFactory, ISocketFactoryArgs, RequestTimeoutEvent } from "kafkajs";

const keepAliveMs = 60_000;
// A request starts with its size, followed by its kind.
const keyOffset = 4;
const joinGroup = 11;
/** The request ApiVersions, which a broker answers even before a login: size, kind, version, number and an empty client id. */
const probeRequest = Buffer.from([0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 0, 0, 0]);
const probeMs = 5_000;

interface Connection {
  readonly address: string;
  readonly options: ISocketFactoryArgs;
  /** Whether a request to join waits for its answer. */
  isJoining: boolean;
  /** False if kafkajs left it while it connected. kafkajs then counts it as connected, until it hears its end. */
  wasInUse: boolean;
  /** The listeners for its end that are not those of kafkajs. */
  ownListeners: readonly unknown[];
}

/**
 * Makes sockets for kafkajs, which make up for five things that it lacks:
 * - It has no callback before partitions are taken away. It gives them up by joining again, so that request is held back
 *   until `beforeJoin` resolves.
 * - After a timeout, it keeps asking the same broker. It looks for another one only if it cannot connect. So the connections to a
 *   broker that hangs are closed, and new ones are refused until it answers again.
 * - After a broken connection, it may forget to close another one, which would keep the process alive.
 * - If it disconnects while it joins, it continues connecting.
 * - It takes the late end of a socket that it has left for the end of the next one, and then restarts again and again. So
 *   it does not hear that end once there is a newer socket.
 *
 * `make` is the `socketFactory` of the user.
 */
export function createKafkajsSockets(beforeJoin?: () => Promise<void>, make: ISocketFactory = usualSocket) {
  const open = new Map<net.Socket, Connection>();
  /** The brokers that have not answered since a timeout, each with the probe that is running. */
  const silent = new Map<string, net.Socket | undefined>();
  let closed = false;

  function drop(address: string, sparesJoin: boolean): void {
    for (const [socket, connection] of open)
      if (connection.address === address && !(sparesJoin && connection.isJoining))
        socket.destroy(new Error(`${address} does not answer.`));
  }

  function hideLateEnds(address: string): void {
    for (const [socket, connection] of open) {
      if (connection.address !== address || !connection.wasInUse || !socket.writableEnded) continue;
      for (const listener of socket.listeners("end"))
        if (!connection.ownListeners.includes(listener)) socket.off("end", listener as () => void);
    }
  }

  function probe({ address, options }: Connection): void {
    if (silent.get(address) !== undefined) return;
    const socket = make({ ...options, onConnect: () => void socket.write(probeRequest) });
    silent.set(address, socket);
    const timer = setTimeout(() => {
      silent.set(address, undefined);
      socket.destroy();
      drop(address, false);
    }, probeMs).unref();
    // kafkajs copes with a broker that refuses connections.
    const reacted = (): void => {
      clearTimeout(timer);
      if (silent.get(address) === socket) silent.delete(address);
      socket.destroy();
    };
    socket.on("data", reacted).on("error", reacted).on("close", reacted).unref();
  }

  return {
    factory(options: ISocketFactoryArgs): net.Socket {
      if (closed) throw new Error("The client is closed.");
      const address = `${options.host}:${options.port}`;
      const connection: Connection = {
        address,
        options,
        isJoining: false,
        wasInUse: false,
        ownListeners: [],
      };
      if (silent.has(connection.address)) {
        probe(connection);
        throw new Error(`${connection.address} does not answer.`);
      }
      hideLateEnds(address);
      const onConnect = (): void => {
        connection.wasInUse = ![...open].some(([socket, one]) => one === connection && socket.writableEnded);
        options.onConnect();
      };
      const socket = make({ ...options, onConnect });
      connection.ownListeners = socket.listeners("end");
      if (beforeJoin !== undefined) holdJoins(socket, connection, beforeJoin);
      open.set(socket, connection);
      socket.once("close", () => open.delete(socket));
      return socket;
    },
    /** The listener for the event `network.request_timeout` of a consumer, a producer or an admin client. */
    timedOut({ payload: { broker, apiKey } }: RequestTimeoutEvent): void {
      const connection = [...open.values()].find(({ address }) => address === broker);
      if (connection === undefined || closed) return;
      // A healthy broker answers nothing on a connection while a join waits there for the other members.
      drop(broker, apiKey !== joinGroup);
      probe(connection);
    },
    /** Closes all sockets, and refuses new ones. */
    close(): void {
      closed = true;
      for (const socket of silent.values()) socket?.destroy();
      for (const socket of open.keys()) {
        // This makes kafkajs fail its open requests without logging an error.
        socket.emit("end");
        socket.destroy();
      }
    },
  };
}

/**
 * kafkajs writes each request with one call. Others may overtake the held one, because answers have the number of their
 * request.
 */
function holdJoins(socket: net.Socket, connection: Connection, beforeJoin: () => Promise<void>): void {
  const write = socket.write.bind(socket) as (...args: unknown[]) => boolean;
  socket.write = (...args: unknown[]): boolean => {
    const [chunk] = args;
    const isJoin =
      chunk instanceof Uint8Array &&
      chunk.length >= keyOffset + 2 &&
      new DataView(chunk.buffer, chunk.byteOffset).getInt16(keyOffset) === joinGroup;
    if (!isJoin) return write(...args);
    void beforeJoin().then(() => {
      if (socket.destroyed) return;
      connection.isJoining = true;
      socket.once("data", () => (connection.isJoining = false));
      write(...args);
    });
    return true;
  };
}

/** Makes sockets as kafkajs does. */
const usualSocket: ISocketFactory = ({ host, port, ssl, onConnect }) => {
  const named = net.isIP(host) === 0 ? { servername: host } : {};
  const socket = ssl
    ? tls.connect({ host, port, ...named, ...ssl }, onConnect)
    : net.connect({ host, port }, onConnect);
  return socket.setKeepAlive(true, keepAliveMs);
};
