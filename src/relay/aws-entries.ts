// Some calls of the AWS SDK resolve although AWS has refused all or part of the work. docs/reference/failed-results.md lists the same shapes.
// A result does not name its call. So each shape is one that no read has, because a read may list things that have failed.
import { property, propertyText } from "../message/property.ts";

/** What a result says about the entries of its call. */
export interface Entries {
  /** `undefined`: it names only the refused entries. */
  readonly accepted: number | undefined;
  readonly refused: number;
}

/** Returns `undefined` for a result of another shape. */
type Shape = (result: unknown) => Entries | undefined;

function listIn(result: unknown, name: string): readonly unknown[] | undefined {
  const list = property(result, name);
  return Array.isArray(list) ? list : undefined;
}

const valuesOf = (map: unknown): readonly unknown[] =>
  typeof map === "object" ? Object.values(map ?? {}) : [];

/** The entries of a list that has an outcome for each. */
function judged(
  all: readonly unknown[] | undefined,
  isRefused: (entry: unknown) => boolean,
): Entries | undefined {
  if (all === undefined || all.length === 0) return undefined;
  const refused = all.filter(isRefused).length;
  return { accepted: all.length - refused, refused };
}

const onlyRefused = (refused: number): Entries | undefined =>
  refused > 0 ? { accepted: undefined, refused } : undefined;

/** The result counts the refused entries, and may list all entries. */
const counting =
  (count: string, all: string): Shape =>
  (result) => {
    const refused = property(result, count);
    if (typeof refused !== "number") return undefined;
    const entries = listIn(result, all);
    return { accepted: entries && entries.length - refused, refused };
  };

/** The result lists the refused entries, and may list the accepted ones. */
const listing =
  (refused: string, accepted = "", counts: (entry: unknown) => boolean = () => true): Shape =>
  (result) => {
    const [bad, good] = [listIn(result, refused)?.filter(counts), listIn(result, accepted)];
    return (bad ?? good) && { accepted: good?.length, refused: bad?.length ?? 0 };
  };

/** SQS and SNS list both kinds of entries, so a list that is missing is empty. */
function sentBatch(result: unknown): Entries | undefined {
  const entries = listing("Failed", "Successful")(result);
  return entries && { ...entries, accepted: entries.accepted ?? 0 };
}

const isUnsentEmail = (entry: unknown): boolean =>
  !/^success$/i.test(propertyText(entry, "Status") ?? "success");

function pinpointMessages(result: unknown): Entries | undefined {
  const response = property(result, "MessageResponse");
  const byUser = valuesOf(property(property(result, "SendUsersMessageResponse"), "Result"));
  const all = [property(response, "Result"), property(response, "EndpointResult"), ...byUser].flatMap(
    valuesOf,
  );
  // A duplicate has the address of another recipient of the call.
  return judged(all, (one) => !/^(?:SUCCESSFUL|DUPLICATE)$/.test(propertyText(one, "DeliveryStatus") ?? ""));
}

function lambdaInvocation(result: unknown): Entries | undefined {
  const isInvocation = (property(result, "StatusCode") ?? property(result, "FunctionError")) !== undefined;
  return isInvocation ? judged([result], (one) => Boolean(property(one, "FunctionError"))) : undefined;
}

/** `DescribeExecution` has a status too, but no bill. It reads an express execution only if a map run has started it. */
function syncExecution(result: unknown): Entries | undefined {
  const isExpress =
    propertyText(result, "executionArn")?.includes(":express:") === true && !property(result, "mapRunArn");
  if (!isExpress && property(result, "billingDetails") === undefined) return undefined;
  return judged([result], (one) => property(one, "status") !== "SUCCEEDED");
}

/** `DescribeTasks` has the same fields, but its failures name the tasks that it has not found. */
const taskFailures = listing("failures", "tasks", (one) => !propertyText(one, "arn")?.includes(":task/"));

const hasKey = (entry: unknown): boolean => property(entry, "Key") !== undefined;

const shapes: readonly Shape[] = [
  sentBatch,
  counting("FailedEntryCount", "Entries"), // EventBridge
  counting("FailedRecordCount", "Records"), // Kinesis
  counting("FailedPutCount", "RequestResponses"), // Firehose
  (result) => judged(listIn(result, "BulkEmailEntryResults") ?? listIn(result, "Status"), isUnsentEmail), // SES
  pinpointMessages,
  lambdaInvocation,
  syncExecution,
  (result) => listIn(result, "tasks") && taskFailures(result), // ECS
  (result) => listIn(result, "successful") && listing("errors", "successful")(result), // Batch
  (result) => onlyRefused(valuesOf(property(result, "UnprocessedItems")).flat().length), // DynamoDB
  (result) => judged(listIn(result, "Responses"), (one) => property(one, "Error") !== undefined), // DynamoDB
  listing("Errors", "Deleted", hasKey), // S3
  (result) => onlyRefused(Math.min(1, valuesOf(property(result, "rejectedLogEventsInfo")).length)), // CloudWatch Logs
  listing("UnprocessedTraceSegments"), // X-Ray
  listing("BatchPutMessageErrorEntries"), // IoT Events
  (result) => (listIn(result, "successEntries") ? undefined : listing("errorEntries")(result)), // IoT SiteWise and IoT Events
  listing("FailedFindings"), // Security Hub
  listing("UnprocessedFindings", "ProcessedFindings"), // Security Hub
  listing("FailedDocuments"), // Kendra
  listing("Unsuccessful", "Successful"), // EC2
  (result) => onlyRefused(valuesOf(property(result, "FailedResourcesMap")).length), // Resource Groups Tagging
];

/** Returns what a result of the AWS SDK says about its entries, or `undefined` for any other result. */
export function awsEntriesOf(result: unknown): Entries | undefined {
  if (property(result, "$metadata") === undefined) return undefined;
  const found = shapes.flatMap((shape) => shape(result) ?? []);
  return found.find(({ refused }) => refused > 0) ?? found[0];
}
