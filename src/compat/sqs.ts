import * as lambda from "../brokers/sqs/lambda.ts";
import * as current from "../brokers/sqs/source.ts";
import type { SqsSourceOptions as CurrentOptions } from "../brokers/sqs/sqs-options.ts";
import { routeLambda, type RouteLambdaOptions } from "../consumer/route-lambda.ts";
import { isOfConsumer, type Route } from "../consumer/route.ts";
import type { Handler } from "../inbox/handler.ts";
import type { Inbox } from "../inbox/inbox.ts";
import { withFormat, type WithNames } from "./named-formats.ts";
import { adapt, whole, type OptionsOf } from "./old-options.ts";

const rules = {
  /** @deprecated */
  receivers: whole(1, 50, "maxRequests"),
  /** @deprecated */
  visibilityTimeoutMs: whole(1_000, 43_200_000),
};

const ofLambda = {
  /** @deprecated */
  answerBeforeMs: whole(0, 900_000),
};

/** The options of `sqs`. */
export type SqsSourceOptions = WithNames<CurrentOptions> & OptionsOf<typeof rules>;

/** The options of `sqsLambda`. */
export type SqsLambdaOptions = WithNames<lambda.SqsLambdaOptions> & OptionsOf<typeof ofLambda>;

/** Receives messages from an SQS queue. Throws `invalid-option`. */
export const sqs = (options: SqsSourceOptions): current.SqsSource =>
  current.sqs(withFormat<CurrentOptions>(adapt(options, rules)));

/**
 * Returns a Lambda function that gives the messages of an SQS event to a route. It answers with the messages that are not done, so
 * that SQS delivers exactly those again. Throws `invalid-option`.
 */
export function sqsLambda(route: Route, options?: RouteLambdaOptions): lambda.SqsLambda;
/** The same for an inbox and a handler. */
export function sqsLambda<Data, Db = unknown>(
  inbox: Inbox<Data, Db>,
  handler: Handler<Data, unknown, Db>,
  options?: SqsLambdaOptions,
): lambda.SqsLambda;
export function sqsLambda(
  to: Route | Inbox,
  second?: RouteLambdaOptions | Handler,
  options: SqsLambdaOptions = {},
): lambda.SqsLambda {
  if (isOfConsumer(to)) return routeLambda(to as Route, second as RouteLambdaOptions | undefined);
  return lambda.sqsLambda(
    to as Inbox,
    second as Handler,
    withFormat<lambda.SqsLambdaOptions>(adapt(options, ofLambda)),
  );
}
