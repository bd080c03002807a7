import type { Issue } from "../../message/schema.ts";

/** An error for the caller (RFC 9457). It never quotes the request or an internal error. */
export interface Problem {
  readonly status: number;
  /** A stable code for programs, such as `signature-invalid`. */
  readonly code: string;
  readonly title: string;
  readonly detail?: string | undefined;
  /** What the route's schema has found in the body. */
  readonly issues?: readonly Issue[] | undefined;
  /** Milliseconds after which to try again. */
  readonly retryAfterMs?: number | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

/** Thrown to refuse a request. The receiver turns it into a response. */
export class Refusal extends Error {
  readonly problem: Problem;
  constructor(problem: Problem) {
    super(problem.title);
    this.problem = problem;
  }
}

export function problemResponse(problem: Problem): Response {
  const { status, code, title, detail, issues, retryAfterMs, headers } = problem;
  const retry = retryAfterMs === undefined ? {} : { "retry-after": String(retryAfterSeconds(retryAfterMs)) };
  return new Response(JSON.stringify({ type: "about:blank", title, status, code, detail, issues }), {
    status,
    headers: {
      "content-type": "application/problem+json",
      "cache-control": "no-store",
      ...retry,
      ...headers,
    },
  });
}

/** Rounds up to whole seconds, at least one. */
const retryAfterSeconds = (ms: number): number => Math.max(1, Math.ceil(ms / 1_000));
