import type * as Sdk from "@aws-sdk/client-sqs";
import { InboxError } from "../../errors.ts";
import type { RawMessage } from "./raw-message.ts";
import { wasRepeated } from "./sdk-error.ts";
import type { SqsEntry } from "./sqs-entry.ts";

/** An `SQSClient` or `SQS` of `@aws-sdk/client-sqs`, or anything else that sends its commands. */
export interface SqsClient {
  send(command: never, options?: { readonly abortSignal?: AbortSignal }): Promise<unknown>;
}

/** Why one entry of a batch failed. */
export interface EntryFailure {
  readonly code: string;
  /** Whether the same entry can never succeed, for example because its receipt handle is no longer valid. */
  readonly final: boolean;
}

/** What became of one entry that was sent. */
export interface SentEntry {
  readonly failure: EntryFailure | undefined;
  readonly messageId: string | undefined;
  /** Whether the SDK has sent it before, within the same call. */
  readonly isRepeat: boolean;
}

export interface ReceiveOptions {
  /** 1 to 10. */
  readonly count: number;
  readonly visibilitySeconds: number;
  readonly systemAttributes: readonly string[];
  /** For FIFO queues. If an answer was lost, asking again with the same id returns the same messages. */
  readonly attemptId: string | undefined;
  readonly signal: AbortSignal;
}

/** The calls for one queue. Read their errors with `errorName`, and never print them: they can contain the signed request. */
export interface SqsApi {
  attributes(names: readonly string[]): Promise<Readonly<Record<string, string>>>;
  /** Waits up to `waitSeconds` for the first message. */
  receive(options: ReceiveOptions): Promise<readonly RawMessage[]>;
  /** Deletes up to 10 messages. Answers by position; `undefined` means deleted. */
  delete(handles: readonly string[]): Promise<readonly (EntryFailure | undefined)[]>;
  /** Changes up to 10 messages, in order. Answers by position; `undefined` means changed. */
  changeVisibility(
    entries: readonly { readonly handle: string; readonly seconds: number }[],
  ): Promise<readonly (EntryFailure | undefined)[]>;
  /** Sends up to 10 messages. Answers by position. */
  send(entries: readonly SqsEntry[], signal: AbortSignal): Promise<readonly SentEntry[]>;
}

/** The code of an entry that SQS named neither as done nor as failed. */
export const notAnswered = "not answered";

// Including the SDK's own retries, which have no limit in time by default.
const callTimeoutMs = 5_000;
/** SQS keeps a poll open when its client hangs up, and gives it the next messages. So a stop waits for its end, and it must be short. */
export const waitSeconds = 2;

/** Loads the SDK and returns the calls for one queue. Rejects with `missing-package` if the SDK is not installed. */
export async function connectSqs(client: SqsClient, queueUrl: string): Promise<SqsApi> {
  const sdk = await loadSdk();
  const QueueUrl = queueUrl;
  return {
    async attributes(names) {
      const AttributeNames = names as Sdk.QueueAttributeName[];
      const command = new sdk.GetQueueAttributesCommand({ QueueUrl, AttributeNames });
      const { Attributes } = await call<Sdk.GetQueueAttributesResult>(client, command);
      return Attributes ?? {};
    },
    async receive({ count, visibilitySeconds, systemAttributes, attemptId, signal }) {
      const command = new sdk.ReceiveMessageCommand({
        QueueUrl,
        MaxNumberOfMessages: count,
        WaitTimeSeconds: waitSeconds,
        MessageAttributeNames: ["All"],
        MessageSystemAttributeNames: systemAttributes as Sdk.MessageSystemAttributeName[],
        VisibilityTimeout: visibilitySeconds,
        ReceiveRequestAttemptId: attemptId,
      });
      const timeoutMs = waitSeconds * 1_000 + callTimeoutMs;
      const { Messages } = await call<{ Messages?: RawMessage[] }>(client, command, { timeoutMs, signal });
      return Messages ?? [];
    },
    async delete(handles) {
      const Entries = handles.map((ReceiptHandle, i) => ({ Id: String(i), ReceiptHandle }));
      const command = new sdk.DeleteMessageBatchCommand({ QueueUrl, Entries });
      return failuresIn(handles.length, await call<BatchAnswer>(client, command));
    },
    async changeVisibility(entries) {
      const Entries = entries.map(({ handle, seconds }, i) => ({
        Id: String(i),
        ReceiptHandle: handle,
        VisibilityTimeout: seconds,
      }));
      const command = new sdk.ChangeMessageVisibilityBatchCommand({ QueueUrl, Entries });
      return failuresIn(entries.length, await call<BatchAnswer>(client, command));
    },
    async send(entries, signal) {
      const Entries = entries.map((entry, i) => ({ Id: String(i), ...entry }));
      const command = new sdk.SendMessageBatchCommand({ QueueUrl, Entries });
      // The relay limits the time itself.
      const answer = await call<BatchAnswer>(client, command, { timeoutMs: undefined, signal });
      const ids = new Map(answer.Successful?.map(({ Id, MessageId }) => [Id, MessageId]));
      const failures = failuresIn(entries.length, answer);
      const isRepeat = wasRepeated(answer);
      return failures.map((failure, i) => ({ failure, messageId: ids.get(String(i)), isRepeat }));
    },
  };
}

async function loadSdk(): Promise<typeof Sdk> {
  try {
    return await import("@aws-sdk/client-sqs");
  } catch (cause) {
    throw new InboxError(
      "missing-package",
      'The package "@aws-sdk/client-sqs" is not installed. Run: npm install @aws-sdk/client-sqs',
      { cause },
    );
  }
}

interface CallLimits {
  readonly timeoutMs: number | undefined;
  readonly signal?: AbortSignal;
}

async function call<Output>(
  client: SqsClient,
  command: unknown,
  { timeoutMs, signal }: CallLimits = { timeoutMs: callTimeoutMs },
): Promise<Output> {
  const abort = new AbortController();
  const stop = (): void => abort.abort();
  const timer = timeoutMs === undefined ? undefined : setTimeout(stop, timeoutMs);
  if (signal?.aborted === true) stop();
  signal?.addEventListener("abort", stop, { once: true });
  try {
    const answer = client.send(command as never, { abortSignal: abort.signal });
    // If a connection breaks in the middle of an answer, the SDK may wait for the rest and ignore the signal.
    return (await Promise.race([answer, aborted(abort.signal)])) as Output;
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", stop);
  }
}

const aborted = (signal: AbortSignal): Promise<never> =>
  new Promise((_, reject) => {
    const onAbort = (): void => reject(new DOMException("The call took too long.", "AbortError"));
    if (signal.aborted) onAbort();
    else signal.addEventListener("abort", onAbort, { once: true });
  });

interface BatchAnswer {
  readonly Successful?: readonly { readonly Id?: string; readonly MessageId?: string }[];
  readonly Failed?: readonly {
    readonly Id?: string;
    readonly Code?: string;
    readonly SenderFault?: boolean;
  }[];
}

// SQS calls these the sender's fault, too, but they can be repaired without changing the message.
const repairable = /throttl|kms|denied|overlimit/i;

/** A batch can fail in part. An entry that the answer does not name has failed. */
export function failuresIn(
  count: number,
  { Successful, Failed }: BatchAnswer,
): readonly (EntryFailure | undefined)[] {
  const done = new Set(Successful?.map(({ Id }) => Id));
  const failed = new Map(Failed?.map((entry) => [entry.Id, entry]));
  return Array.from({ length: count }, (_, i) => {
    const failure = failed.get(String(i));
    if (failure === undefined) return done.has(String(i)) ? undefined : { code: notAnswered, final: false };
    const { Code = "no code", SenderFault = false } = failure;
    return { code: Code, final: SenderFault && !repairable.test(Code) };
  });
}
