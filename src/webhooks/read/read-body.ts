import type { IncomingMessage } from "node:http";
import { Refusal } from "../answer/problem.ts";
import { ServedRequest, type AnyRequest } from "./served-request.ts";
import { afterReads } from "../../util/io-batch.ts";

export interface BodyLimits {
  readonly maxBodyBytes: number;
  /** How long the whole body may take to arrive, in milliseconds. */
  readonly bodyTimeoutMs: number;
}

/**
 * Reads the raw body of a request, and checks the limits while it arrives. Throws a Refusal if the body is too large, too
 * slow, encoded or incomplete.
 */
export function readBody(request: AnyRequest, limits: BodyLimits): Promise<Uint8Array> {
  const encoding = request.headers.get("content-encoding");
  if (encoding !== null && encoding.toLowerCase() !== "identity") {
    // Signatures cover the bytes that were sent, and an unpacked body could have any size.
    throw new Refusal({
      status: 415,
      code: "encoding-not-supported",
      title: "The body must not be encoded.",
      headers: { "accept-encoding": "identity" },
    });
  }
  if (Number(request.headers.get("content-length") ?? 0) > limits.maxBodyBytes) throw tooLarge(limits);
  if (request instanceof ServedRequest) return collect((sink) => fromNode(request.incoming, sink), limits);
  if (request.bodyUsed) {
    throw new Error(
      "Something read the body before the receiver. Mount the receiver before express.json() and other body parsers, or keep the bytes in request.rawBody.",
    );
  }
  const { body } = request;
  return body === null ? Promise.resolve(new Uint8Array()) : collect((sink) => fromWeb(body, sink), limits);
}

/** Takes the chunks of a body. */
interface Sink {
  readonly add: (chunk: Uint8Array) => void;
  readonly end: () => void;
  readonly fail: () => void;
}

/** `read` starts reading, and returns the function that stops it. That must not close the connection, because the response is still to be sent. */
async function collect(read: (sink: Sink) => () => void, limits: BodyLimits): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  // Only the first call counts, and an error is expensive to make.
  let settle!: (refusal?: (limits: BodyLimits) => Refusal) => void;
  const ended = new Promise<Parameters<typeof settle>[0]>((resolve) => (settle = resolve));
  const stop = read({
    add(chunk) {
      size += chunk.byteLength;
      if (size > limits.maxBodyBytes) settle(tooLarge);
      else chunks.push(chunk);
    },
    end: () => settle(),
    fail: () => settle(incomplete),
  });
  const timer = setTimeout(() => settle(tooSlow), limits.bodyTimeoutMs);
  const refusal = await ended;
  clearTimeout(timer);
  stop();
  if (refusal !== undefined) throw refusal(limits);
  // A stream that a program has made may have chunks that are not bytes.
  if (Number.isNaN(size)) throw incomplete();
  return Buffer.concat(chunks, size);
}

function fromNode(incoming: IncomingMessage, { add, end, fail }: Sink): () => void {
  const onEnd = (): void => {
    incoming.off("close", fail);
    afterReads(end);
  };
  incoming.on("data", add).on("end", onEnd).on("close", fail);
  return () => void incoming.off("data", add).off("end", onEnd).off("close", fail).pause();
}

function fromWeb(body: ReadableStream, { add, end, fail }: Sink): () => void {
  const reader = body.getReader() as ReadableStreamDefaultReader<Uint8Array>;
  async function pump(): Promise<void> {
    for (let next = await reader.read(); !next.done; next = await reader.read()) add(next.value);
    end();
  }
  // Releasing the lock ends the loop with an error, which comes too late to count.
  pump().catch(fail);
  return () => reader.releaseLock();
}

const incomplete = (): Refusal =>
  new Refusal({ status: 400, code: "body-incomplete", title: "The body is incomplete." });

const tooSlow = (): Refusal =>
  new Refusal({ status: 408, code: "body-too-slow", title: "The body did not arrive in time." });

const tooLarge = ({ maxBodyBytes }: BodyLimits): Refusal =>
  new Refusal({
    status: 413,
    code: "body-too-large",
    title: "The body is too large.",
    detail: `The limit is ${maxBodyBytes} bytes.`,
  });
