import { causes } from "../errors.ts";

/** The fields in which HTTP clients and SDKs report a response's status. */
interface WithStatus {
  readonly status?: unknown;
  readonly statusCode?: unknown;
  readonly response?: WithStatus;
  readonly $metadata?: { readonly httpStatusCode?: unknown };
}

/** Whether an error says that a service has answered a call with 429. */
export function isRateLimited(error: unknown): boolean {
  try {
    return [...causes(error)].some(
      (link) => !isOwnAnswer(Object(link) as object) && hasStatus(Object(link) as WithStatus),
    );
  } catch {
    // A getter has thrown.
    return false;
  }
}

const hasStatus = ({ status, statusCode, response, $metadata }: WithStatus): boolean =>
  [status, statusCode, response?.status, response?.statusCode, $metadata?.httpStatusCode].includes(429);

/** A `Response` that was not fetched, or an error with which http-errors, NestJS, Hono or h3 answer a request. */
const isOwnAnswer = (link: object): boolean =>
  link instanceof Response
    ? link.url === ""
    : ["expose", "getResponse", "unhandled"].some((name) => name in link);
