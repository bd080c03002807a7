import { Duplex } from "node:stream";
import pg from "pg";
import { kinds, split, type Backend } from "./backend.ts";
import { Timer } from "./clock.ts";
import type { Network } from "./network.ts";

const failure = (code: string): Error => Object.assign(new Error(`read ${code}`), { code });

/** The way from one process to the database. */
export class Link {
  readonly network: Network;
  readonly wires = new Set<Wire>();
  isDown = false;
  statements = 0;
  transactions = 0;

  constructor(network: Network) {
    this.network = network;
  }

  pool(url: string, max: number): pg.Pool {
    const pool = new pg.Pool({
      connectionString: url,
      max,
      idleTimeoutMillis: 0,
      stream: () => new Wire(this),
    });
    // Connections break on purpose.
    return pool.on("error", () => {}).on("connect", (client) => client.on("error", () => {}));
  }

  /** Breaks all connections, and refuses new ones while `isDown`. */
  cut(): void {
    this.isDown = true;
    for (const wire of this.wires) wire.destroy(failure("ECONNRESET"));
  }
}

/** Stands in for the socket of one client of `pg`. */
class Wire extends Duplex {
  readonly #link: Link;
  readonly #unsent: Buffer[] = [];
  #backend: Backend | undefined;
  #startup = "";

  constructor(link: Link) {
    super();
    this.#link = link;
  }

  setNoDelay(): void {}
  setKeepAlive(): void {}
  ref(): void {}
  unref(): void {}
  override _read(): void {}

  connect(): void {
    this.#link.wires.add(this);
    new Timer(() => (this.#link.isDown ? this.destroy(failure("ECONNREFUSED")) : this.emit("connect")), 1);
  }

  override _write(bytes: Buffer, _: string, done: () => void): void {
    const backend = this.#backend;
    if (backend === undefined) this.#start(bytes);
    else if (bytes[0] === kinds.terminate) this.destroy();
    else if (this.#unsent.push(Buffer.from(bytes)) === 1)
      this.#link.network.depart(backend.isInTransaction || backend.unanswered > 0, () => this.#send(backend));
    done();
  }

  override _final(done: () => void): void {
    this.destroy();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#link.wires.delete(this);
    if (this.#backend !== undefined) this.#link.network.giveBack(this.#startup, this.#backend);
    done(error);
  }

  #start(startup: Buffer): void {
    const { network } = this.#link;
    this.#startup = startup.toString("latin1");
    const backend = network.backendFor(this.#startup, {
      onAnswer: (bytes) => {
        // Others may wait for the locks of a transaction, so its answers cannot wait for theirs.
        if (backend.isInTransaction) this.#deliver(bytes);
        else network.arrive(() => this.#deliver(bytes));
        network.stopAwaiting(backend);
      },
      onClose: () => {
        this.#backend = undefined;
        network.arrive(() => this.destroy());
        network.stopAwaiting(backend);
      },
    });
    this.#backend = backend;
    const { greeting } = backend;
    if (greeting !== undefined) return network.arrive(() => this.#deliver(greeting));
    network.await(backend);
    backend.send(startup, 1);
  }

  #send(backend: Backend): void {
    if (this.destroyed || this.#backend === undefined) return;
    const bytes = Buffer.concat(this.#unsent.splice(0));
    const statements = split(bytes).messages.filter(
      ([kind]) => kind === kinds.query || kind === kinds.sync,
    ).length;
    this.#link.statements += statements;
    if (!backend.isInTransaction && backend.unanswered === 0) this.#link.transactions++;
    if (statements > 0) this.#link.network.await(backend);
    backend.send(bytes, statements);
  }

  #deliver(bytes: Buffer): void {
    if (!this.destroyed) this.push(bytes);
  }
}
