import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

/** The network between the product and its database. It counts what passes, and can go silent. */
export class Line {
  /** How many connections clients have opened. */
  connections = 0;
  /** How often clients have sent something. */
  roundTrips = 0;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((client) => this.#accept(client));
  readonly #target: URL;
  #isSilent = false;
  #isFrozen = false;

  constructor(target: string) {
    this.#target = new URL(target);
  }

  get url(): string {
    const { port } = this.#server.address() as AddressInfo;
    return Object.assign(new URL(this.#target), { port }).href;
  }

  async open(): Promise<void> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
  }

  /** As in a failover: all connections end, and new ones get no answer. */
  setSilent(isSilent: boolean): void {
    this.#isSilent = isSilent;
    this.cut();
  }

  /** Nothing passes, and no connection ends. */
  setFrozen(isFrozen: boolean): void {
    this.#isFrozen = isFrozen;
    for (const socket of this.#sockets) socket[isFrozen ? "cork" : "uncork"]();
  }

  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    this.setSilent(true);
    this.#server.close();
  }

  #accept(client: Socket): void {
    this.connections++;
    const server = this.#isSilent ? undefined : connect(Number(this.#target.port), this.#target.hostname);
    for (const socket of server ? [client, server] : [client]) {
      this.#sockets.add(socket.setNoDelay());
      if (this.#isFrozen) socket.cork();
      socket.on("error", () => undefined);
      socket.on("close", () => {
        this.#sockets.delete(socket);
        client.end();
        server?.end();
      });
    }
    client.on("data", () => this.roundTrips++);
    if (server) client.pipe(server).pipe(client);
  }
}
