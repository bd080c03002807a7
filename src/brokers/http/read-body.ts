import { Refusal } from "./problem.ts";

export interface BodyLimits {
  readonly maxBodyBytes: number;
  /** How long the whole body may take to arrive, in milliseconds. */
  readonly bodyTimeoutMs: number;
}

/**
 * Reads the raw body of a request, and checks the limits while it arrives. Throws a Refusal if the body is too large, too
 * slow, encoded or incomplete.
 */
export async function readBody(request: Request, limits: BodyLimits): Promise<Uint8Array> {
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
  if (request.bodyUsed) {
    throw new Error(
      "Something read the body before the receiver. Mount the receiver before express.json() and other body parsers, or keep the bytes in request.rawBody.",
    );
  }
  if (request.body === null) return new Uint8Array();

  const reader = request.body.getReader() as ReadableStreamDefaultReader<Uint8Array>;
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(
      () =>
        reject(
          new Refusal({ status: 408, code: "body-too-slow", title: "The body did not arrive in time." }),
        ),
      limits.bodyTimeoutMs,
    );
  });
  try {
    const chunks: Uint8Array[] = [];
    let size = 0;
    for (;;) {
      const { done, value } = await Promise.race([reader.read(), late]);
      if (done) return Buffer.concat(chunks, size);
      size += value.byteLength;
      if (size > limits.maxBodyBytes) throw tooLarge(limits);
      chunks.push(value);
    }
  } catch (error) {
    if (error instanceof Refusal) throw error;
    throw new Refusal({ status: 400, code: "body-incomplete", title: "The body is incomplete." });
  } finally {
    clearTimeout(timer);
    // Do not cancel the reader: with node:http, that would close the connection before the response is sent.
    reader.releaseLock();
  }
}

const tooLarge = ({ maxBodyBytes }: BodyLimits): Refusal =>
  new Refusal({
    status: 413,
    code: "body-too-large",
    title: "The body is too large.",
    detail: `The limit is ${maxBodyBytes} bytes.`,
  });
