import type { Duplex } from "node:stream";
import { codeOf, ignore } from "../../errors.ts";
import { errorToLog } from "../../message/error-text.ts";
import { refuseOption } from "../../util/options/refuse-option.ts";
import { closingSilentSockets } from "../../util/silent-sockets.ts";
import { answerWithin, within } from "../../util/within.ts";
import type { AmqplibChannel, AmqplibClosable, AmqplibConnection, RabbitmqClient } from "./amqplib.ts";

export interface OpenChannel<Channel> {
  readonly channel: Channel;
  /** Reports the channel as lost for this reason, unless it was lost or closed before. */
  lose(reason: Error): void;
  /** Resolves when the broker has processed everything that was sent on this channel, or the channel is closed. */
  close(): Promise<void>;
}

const countTimeoutMs = 5_000;
const closeTimeoutMs = 5_000;

/** Throws `invalid-option` unless `client` is a function. */
export function checkClient(client: unknown): void {
  if (typeof client === "function") return;
  refuseOption("client must be a function that connects, such as () => amqplib.connect(url)", client);
}

/** Connects when a channel is needed, and connects again after a loss, which amqplib does not do itself. */
export class RabbitmqConnection {
  readonly #client: RabbitmqClient;
  readonly #timeoutMs: number;
  readonly #onBlocked: (reason: string) => void;
  #current: Promise<AmqplibConnection> | undefined;
  #connecting: AbortController | undefined;
  #lastError: Error | undefined;
  #blocked: string | undefined;
  #version: string | undefined;

  /** `timeoutMs` limits connecting, and then opening a channel. `onBlocked` is called when the broker stops reading. */
  constructor(client: RabbitmqClient, timeoutMs: number, onBlocked: (reason: string) => void = ignore) {
    this.#client = client;
    this.#timeoutMs = timeoutMs;
    this.#onBlocked = onBlocked;
  }

  /** Why the broker currently reads nothing from this connection, for example because its disk is full. */
  get blocked(): string | undefined {
    return this.#blocked;
  }

  /** The broker's version, once connected. */
  get version(): string | undefined {
    return this.#version;
  }

  /** Connects, unless it is connected already. */
  async ready(): Promise<void> {
    await (this.#current ??= this.#connect());
  }

  /**
   * Opens a channel. `lost` is called once if the channel closes unexpectedly. If no channel can be opened, the connection
   * is closed, and the next call makes a new one.
   */
  async open<Channel extends AmqplibClosable>(
    create: (connection: AmqplibConnection) => Promise<Channel>,
    lost: (reason: Error) => void,
  ): Promise<OpenChannel<Channel>> {
    const from = (this.#current ??= this.#connect());
    const connection = await from;
    try {
      const opening = create(connection).then((channel) => watch(channel, lost, () => this.#lastError));
      return await answerWithin(opening, this.#timeoutMs, "opening a channel");
    } catch (error) {
      if (this.#current === from) void this.close();
      throw error;
    }
  }

  /**
   * Counts the ready messages of a queue. Rejects if the broker does not answer, or has no such queue. Uses
   * a channel of its own, because the broker closes the channel that asks for a queue that does not exist.
   */
  async countReady(queue: string): Promise<number> {
    const opening = this.open((connection) => connection.createChannel(), ignore);
    const counting = opening.then(({ channel }) => channel.checkQueue(queue));
    try {
      return (await answerWithin(counting, countTimeoutMs, "counting messages")).messageCount;
    } finally {
      void opening.then(({ close }) => close()).catch(ignore);
    }
  }

  /** Makes a request that the broker should refuse, on a channel of its own. Resolves with the error's text, which is empty if there is none. */
  async refusalOf(request: (channel: AmqplibChannel) => Promise<unknown>): Promise<string> {
    const opening = this.open((connection) => connection.createChannel(), ignore);
    try {
      const asking = opening.then(({ channel }) => request(channel));
      await answerWithin(asking, this.#timeoutMs, "asking about the queue");
      return "";
    } catch (error) {
      return error instanceof Error ? error.message : errorToLog(error);
    } finally {
      void opening.then(({ close }) => close()).catch(ignore);
    }
  }

  /** Never rejects. */
  async close(): Promise<void> {
    const last = this.#current;
    this.#current = this.#blocked = undefined;
    this.#connecting?.abort();
    await last?.then(disconnect).catch(ignore);
  }

  #connect(): Promise<AmqplibConnection> {
    // amqplib waits forever for a peer that accepts the connection and then stays silent, such as a proxy without its
    // broker.
    const own = (this.#connecting = new AbortController());
    const opening = closingSilentSockets(this.#client, own.signal).catch(explainReset);
    const answer = answerWithin(opening, this.#timeoutMs, "connecting", discard);
    answer.catch(() => own.abort());
    const connecting = answer.then((connection) => {
      if (typeof connection?.createChannel !== "function") {
        refuseOption("client must return a connection of amqplib", connection);
      }
      this.#listen(connection, forget);
      return connection;
    });
    const forget = (): void => {
      if (this.#current === connecting) this.#current = this.#blocked = undefined;
    };
    connecting.catch(forget);
    return connecting;
  }

  #listen(connection: AmqplibConnection, forget: () => void): void {
    const lose = (error?: Error): void => {
      this.#lastError = error ?? this.#lastError;
      forget();
    };
    this.#lastError = undefined;
    this.#version = versionOf(connection);
    connection.on("error", lose);
    connection.on("close", lose);
    connection.on("blocked", (reason) => {
      this.#blocked = reason || "it gives no reason";
      this.#onBlocked(this.#blocked);
    });
    connection.on("unblocked", () => (this.#blocked = undefined));
  }
}

function watch<Channel extends AmqplibClosable>(
  channel: Channel,
  lost: (reason: Error) => void,
  connectionError: () => Error | undefined,
): OpenChannel<Channel> {
  let lastError: Error | undefined;
  let isOver = false;
  const lose = (reason: Error): void => {
    if (isOver) return;
    isOver = true;
    lost(reason);
  };
  channel.on("error", (error) => (lastError = error));
  const closed = new Promise<void>((resolve) => channel.on("close", resolve));
  channel.on("close", () => lose(lastError ?? connectionError() ?? new Error("the channel was closed")));
  return {
    channel,
    lose,
    async close() {
      isOver = true;
      // amqplib never answers if the connection is lost while the channel closes.
      await Promise.race([channel.close(), closed]);
    },
  };
}

/** A broker that refuses the client's frame size closes the socket, and gives its reason only in its own log. */
function explainReset(error: unknown): never {
  const text = errorToLog(error);
  if (!/ECONNRESET|closed abruptly/.test(text)) throw error;
  const advice = "RabbitMQ 4.1 and later need amqplib 0.10.7 or later, and a frameMax of at least 8192";
  throw Object.assign(new Error(`${text} (if this persists: ${advice})`, { cause: error }), {
    code: codeOf(error),
  });
}

/** Closes a connection that was made after its timeout. */
async function discard(connection: AmqplibConnection): Promise<void> {
  connection.on("error", ignore);
  await disconnect(connection);
}

/** amqplib keeps its socket and its heartbeat until the broker confirms the end. */
async function disconnect(connection: AmqplibConnection): Promise<void> {
  if (await within(connection.close(), closeTimeoutMs)) return;
  const { connection: inner } = connection as { connection?: { stream?: Partial<Duplex> } };
  inner?.stream?.destroy?.(new Error("The broker did not confirm the end of the connection."));
}

function versionOf(connection: object): string | undefined {
  const { connection: inner } = connection as {
    connection?: { serverProperties?: { version?: unknown } };
  };
  const version = inner?.serverProperties?.version;
  return typeof version === "string" ? version : undefined;
}
