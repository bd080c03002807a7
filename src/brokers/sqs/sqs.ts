// The public face of `transactional-inbox/sqs`.
export type { SqsSource } from "./source.ts";
export type { SqsClient } from "./sqs-api.ts";
export type { SqsLambda } from "./lambda.ts";
export type {
  LambdaContext,
  SqsBatchResponse,
  SqsEvent,
  SqsRecord,
  SqsRecordAttribute,
} from "./lambda-event.ts";

// These also take what the first release took, or are deprecated.
export { sqs, sqsLambda, type SqsSourceOptions, type SqsLambdaOptions } from "../../compat/sqs.ts";
