import {
  answerBeforeMs,
  createSqsLambda,
  type SqsLambda,
  type SqsLambdaOptions,
} from "../brokers/sqs/lambda.ts";
import { invalidOption } from "../errors.ts";
import { aFlag, checkOptions } from "../util/options/option-rules.ts";
import { checkProducer, defining } from "./check-producer.ts";
import type { ConsumerDefinition } from "./definition.ts";
import { openRouteOf, type Route } from "./route.ts";

/** Returns a Lambda function for a route. It opens the consumer at its first event. Throws `invalid-option`. */
export function routeLambda(route: Route, options: SqsLambdaOptions = {}): SqsLambda {
  if (typeof route.process !== "function")
    throw invalidOption('sqsLambda needs a route of the consumer, such as accounting.route("payments").');
  checkOptions("sqsLambda: ", options, { reportBatchItemFailures: aFlag });
  const consumer = (route as Route & { readonly [defining]: ConsumerDefinition })[defining];
  checkProducer(consumer, route.name, consumer.routes[route.name]!.format);
  return async (event, context) => {
    const { engine, format, definition, lacksKey } = await openRouteOf(route);
    if (format === undefined)
      throw invalidOption(
        `routes.${route.name}: sqsLambda needs a format, such as formats.sqs({ idPath: "/eventId", producer: "shop" }).`,
      );
    const own = { ...options, identity: format, tenant: definition.tenant, answerBeforeMs, lacksKey };
    return createSqsLambda(engine, own)(event, context);
  };
}
