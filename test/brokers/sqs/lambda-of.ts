import { answerBeforeMs, createSqsLambda, type LambdaSettings } from "../../../src/brokers/sqs/lambda.ts";
import type { Handler } from "../../../src/inbox/handler.ts";
import { toFormat, type FormatChoice } from "../../../src/message/formats/formats.ts";
import type { TestRoute } from "../../support/route.ts";

type Settings = Partial<Omit<LambdaSettings, "identity">> & { readonly identity: FormatChoice };

/** The function that `sqsLambda` makes for a route with this handler and format. */
export const lambdaOf = (route: TestRoute, handler: Handler, { identity, ...settings }: Settings) =>
  createSqsLambda(route.open(handler).engine, { answerBeforeMs, ...settings, identity: toFormat(identity) });
