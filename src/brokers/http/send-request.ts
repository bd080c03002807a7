import dns from "node:dns";
import type { IncomingMessage } from "node:http";
import type { RequestOptions } from "node:https";
import { isIP } from "node:net";
import { readBeginning } from "../../util/read-beginning.ts";
import { inTurn } from "./in-turn.ts";
import { isPrivateAddress, PrivateAddressError, publicLookup } from "./private-address.ts";

export interface OutgoingRequest {
  readonly url: URL;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array | null;
  readonly signal: AbortSignal;
  /** When to stop waiting for the body of a response, by `performance.now()`. With `Infinity`, a body that breaks off is an error. */
  readonly bodyUntil: number;
  /** How much of the body of a response to read. Default 16 KiB. */
  readonly bodyBytes?: number | undefined;
  /** Whether to refuse private addresses. */
  readonly publicOnly: boolean;
  readonly redactHeaders?: readonly string[] | undefined;
}

export interface HttpAnswer {
  /** The HTTP status. */
  readonly status: number;
  /** The response's headers, by their names in lower case. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** The first 16 KiB of the body, as text. With a `resultRoute`, the first 256 KiB. */
  readonly body: string;
}

/** The answers whose body was not read to its end. */
export const cutAnswers: WeakSet<HttpAnswer> = new WeakSet();

/** The request failed. `reached`: there was a connection, so the server may have handled the request. */
export class RequestError extends Error {
  override readonly name = "RequestError";
  readonly reached: boolean;

  constructor(message: string, reached: boolean, options: { cause: unknown }) {
    super(message, options);
    this.reached = reached;
  }
}

/** Sends requests, and keeps connections open for the next ones. */
export interface HttpClient {
  send(request: OutgoingRequest): Promise<HttpAnswer>;
  /** Closes all connections. The next request opens a new one. */
  close(): void;
}

export interface HttpClientOptions {
  readonly connections: number;
  /** Whether a function chooses the URLs, so that some may have silent name servers. */
  readonly hasManyHosts: boolean;
  /** Certificates and keys for TLS: `ca`, `cert`, `key`, … */
  readonly tls: Pick<RequestOptions, "ca" | "cert" | "key" | "passphrase" | "pfx"> | undefined;
}

export function httpClient({ connections, hasManyHosts, tls }: HttpClientOptions): HttpClient {
  const [http, https] = [process.getBuiltinModule("node:http"), process.getBuiltinModule("node:https")];
  const settings = { keepAlive: true, maxSockets: connections, scheduling: "fifo" as const };
  const any = hasManyHosts
    ? { ...settings, lookup: inTurn("any", (...all) => dns.lookup(...all)) }
    : settings;
  const lookup = hasManyHosts ? inTurn("public", publicLookup) : publicLookup;
  // Requests to public addresses only must not use a connection whose address was not checked.
  const agents = {
    any: { "http:": new http.Agent(any), "https:": new https.Agent({ ...any, ...tls }) },
    public: {
      "http:": new http.Agent({ ...settings, lookup }),
      "https:": new https.Agent({ ...settings, ...tls, lookup }),
    },
  };

  return {
    send({ url, method, headers, body, signal, bodyUntil, bodyBytes, publicOnly }) {
      const protocol = url.protocol;
      if (protocol !== "http:" && protocol !== "https:") {
        return Promise.reject(new PrivateAddressError(`${protocol} is neither http nor https.`));
      }
      // Node.js does not call `lookup` if the URL contains an address.
      const host = url.hostname.replace(/^\[|\]$/g, "");
      if (publicOnly && isIP(host) !== 0 && isPrivateAddress(host)) {
        return Promise.reject(new PrivateAddressError(`${host} is a private address.`));
      }
      return new Promise((resolve, reject) => {
        let reached = false;
        const fail = (error: Error): void => {
          if (error instanceof PrivateAddressError) reject(error);
          else reject(new RequestError(error.message || error.name, reached, { cause: error }));
        };
        const start = protocol === "https:" ? https.request : http.request;
        const agent = agents[publicOnly ? "public" : "any"][protocol];
        const request = start(url, { method, headers, agent, signal });
        request.on("socket", (socket) => {
          if (request.reusedSocket) reached = true;
          else socket.once(protocol === "https:" ? "secureConnect" : "connect", () => (reached = true));
        });
        const needsBody = bodyUntil === Infinity;
        let begun: IncomingMessage | undefined;
        request.on("error", (error) => {
          if (begun === undefined || (needsBody && !begun.complete)) fail(error);
        });
        request.on("response", (response) => {
          begun = response;
          const { statusCode: status = 0, headers: received } = response;
          const answer = (text: string): void => {
            const given = { status, headers: received, body: text };
            if (!response.readableEnded) cutAnswers.add(given);
            resolve(given);
          };
          const giveUp = (): void => {
            answer("");
            response.destroy();
          };
          const timer = needsBody
            ? undefined
            : setTimeout(giveUp, Math.max(0, bodyUntil - performance.now()));
          void readBeginning(response, needsBody, bodyBytes)
            .then(answer, fail)
            .finally(() => clearTimeout(timer));
        });
        request.end(body ?? undefined);
      });
    },
    close() {
      for (const { "http:": http, "https:": https } of Object.values(agents)) {
        http.destroy();
        https.destroy();
      }
    },
  };
}
