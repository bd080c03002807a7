import { codeOf, invalidOption } from "../errors.ts";
import type { Query } from "./query.ts";

const withoutConsumer: Query = () =>
  Promise.reject(
    invalidOption(
      "query needs its consumer. A wrapper must pass on the whole context or route that it gets.",
    ),
  );

/**
 * The `query` of one request, or of one attempt to send an effect. A user's function may catch its error and find nothing, as
 * `unlessThrows` does. That does not prove that there is no such caller or endpoint.
 */
export class WatchedQuery {
  /** The first error that says nothing about the values, unlike that of a token that is not a UUID. */
  failure: unknown;
  readonly query: Query;

  constructor(run: Query = withoutConsumer) {
    this.query = <Row>(...given: Parameters<Query>) => {
      const answer = run<Row>(...given);
      // This also keeps a query that nobody awaits from ending the process.
      answer.catch((error: unknown) => {
        if (!codeOf(error).startsWith("22")) this.failure ??= error;
      });
      return answer;
    };
  }
}
