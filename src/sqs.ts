// The public face of `transactional-inbox/sqs`.
export type { SqsSource } from "./brokers/sqs/source.ts";
export type { SqsClient } from "./brokers/sqs/sqs-api.ts";
export type { SqsLambda } from "./brokers/sqs/lambda.ts";
export type {
  LambdaContext,
  SqsBatchResponse,
  SqsEvent,
  SqsRecord,
  SqsRecordAttribute,
} from "./brokers/sqs/lambda-event.ts";

// These also take what the first release took, or are deprecated.
export { sqs, sqsLambda, type SqsSourceOptions, type SqsLambdaOptions } from "./compat/sqs.ts";
