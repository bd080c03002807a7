import { connect, type Socket } from "node:net";

/** The first byte of some messages of PostgreSQL's protocol. */
export const kinds = { query: 81, sync: 83, terminate: 88, ready: 90, keyData: 75 };
const idle = 73;

/** Splits bytes into whole messages, and what is left. */
export function split(bytes: Buffer): { messages: Buffer[]; rest: Buffer } {
  const messages: Buffer[] = [];
  let rest = bytes;
  while (rest.length >= 5 && rest.length > rest.readInt32BE(1)) {
    const length = 1 + rest.readInt32BE(1);
    messages.push(rest.subarray(0, length));
    rest = rest.subarray(length);
  }
  return { messages, rest };
}

/** Who uses a backend now. */
export interface BackendUser {
  /** Gets the answers to all that was sent, or something that the server has sent by itself. */
  readonly onAnswer: (bytes: Buffer) => void;
  readonly onClose: () => void;
}

const forget = Buffer.from("Q....reset all; deallocate all; unlisten *; select pg_advisory_unlock_all()\0");
forget.writeInt32BE(forget.length - 1, 1);

/** A real connection. It serves one client after another, because a new one needs longer to compile the inbox's functions than a seed takes. */
export class Backend {
  user: BackendUser;
  pid = 0;
  /** What the server has answered to the first client's startup message. */
  greeting: Buffer | undefined;
  isInTransaction = false;
  /** How many statements have no answer yet. */
  unanswered = 0;
  readonly #socket: Socket;
  #answers: Buffer[] = [];
  #rest: Buffer = Buffer.alloc(0);

  constructor(url: URL, user: BackendUser) {
    this.user = user;
    this.#socket = connect({ host: url.hostname, port: Number(url.port), noDelay: true });
    this.#socket.on("data", (bytes: Buffer) => this.#receive(bytes));
    // The event `close` follows.
    this.#socket.on("error", () => {}).on("close", () => this.user.onClose());
  }

  send(bytes: Buffer, statements: number): void {
    this.unanswered += statements;
    this.#socket.write(bytes);
  }

  /** Makes the server forget the last client. It answers as to a statement. */
  forgetClient(): void {
    this.send(forget, 1);
  }

  /** The server first finishes what it was sent, as it would after a real break. */
  close(): void {
    this.#socket.end();
  }

  #receive(bytes: Buffer): void {
    const { messages, rest } = split(this.#rest.length > 0 ? Buffer.concat([this.#rest, bytes]) : bytes);
    this.#rest = rest;
    for (const message of messages) {
      this.#answers.push(message);
      if (message[0] === kinds.keyData) this.pid = message.readInt32BE(5);
      if (message[0] !== kinds.ready) continue;
      this.unanswered--;
      this.isInTransaction = message[5] !== idle;
    }
    if (this.unanswered > 0 || this.#answers.length === 0) return;
    const answer = Buffer.concat(this.#answers.splice(0));
    this.greeting ??= answer;
    this.user.onAnswer(answer);
  }
}
