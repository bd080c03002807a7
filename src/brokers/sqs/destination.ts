import {
  again,
  isAgain,
  isSent,
  refused,
  sent,
  unproven,
  withDoubt,
  type Answer,
} from "../../relay/answer.ts";
import type { PlainOption } from "../../relay/cloud-event.ts";
import type { DeliveryOptions, Destination } from "../../relay/destination.ts";
import type { Effect } from "../../relay/effect.ts";
import { fitTrace, overLimit, sendAllFitting } from "../../relay/fit-trace.ts";
import { hasResultRoute } from "../../relay/kept-result.ts";
import { GroupOrder, type Grouped } from "../group-order.ts";
import { isFifoName } from "./raw-message.ts";
import { errorName, isNetwork, isTurnedAway, wasRepeated } from "./sdk-error.ts";
import { connectSqs, notAnswered, type SentEntry, type SqsApi, type SqsClient } from "./sqs-api.ts";
import { sqsEntry, type SizedEntry } from "./sqs-entry.ts";
import { checkQueue } from "./sqs-options.ts";
import { tuned } from "../../util/tuning.ts";
import { destinationRules, repeatableAnyTime } from "../../relay/destination-rules.ts";
import { sendsKeyAs } from "../../message/key-forms.ts";
import { aFlag, anything, checkOptions } from "../../util/options/option-rules.ts";

export interface SqsDestinationOptions extends PlainOption, DeliveryOptions {
  /** An `SQSClient` of `@aws-sdk/client-sqs`. You close it yourself. */
  readonly client: SqsClient;
  /** The URL of the queue. If it ends in `.fifo`, the effect's key becomes the message group. */
  readonly queueUrl: string;
}

/** Limits that only tests change. */
export interface SendLimits {
  /** How many requests run at once. */
  readonly requests: number;
  /** How many bytes a request has at most. A larger message is sent alone. */
  readonly requestBytes: number;
}

/** A message to send. Its group is the effect's key. */
interface Item extends SizedEntry, Grouped {
  /** The position of the effect. */
  readonly index: number;
}

/** One call of the relay. */
interface Call {
  readonly signal: AbortSignal;
  /** Whether a failure of a request that the SDK has repeated leaves the effect in doubt. */
  readonly doubtsRepeats: boolean;
}

const mostEntries = 10;

/**
 * Sends effects to an SQS queue as CloudEvents, up to ten with one request. An effect is sent when SQS confirms it. Of each
 * key, one message is sent at a time. Throws `invalid-option`.
 *
 * @remarks
 * In a FIFO queue, the effect's key is the message group, and its digest is the deduplication id, also with `plain`. An
 * effect that is too large goes to quarantine.
 */
export function sqsDestination(options: SqsDestinationOptions): Destination {
  checkOptions("sqsDestination: ", options, {
    ...destinationRules,
    client: anything,
    queueUrl: anything,
    plain: aFlag,
  });
  const { requests, requestBytes } = tuned<SendLimits>(options, { requests: 8, requestBytes: 262_144 });
  const { client, queueUrl } = options;
  const fifo = isFifoName(checkQueue(client, queueUrl));
  let connecting: Promise<SqsApi> | undefined;

  async function sendBatch(effects: readonly Effect[], call: Call): Promise<readonly (Answer | undefined)[]> {
    const { answers, items } = prepare(effects, fifo, options);
    const api = await (connecting ??= connectSqs(client, queueUrl));
    const keys = new GroupOrder<Item>();
    const ready = items.filter((item) => keys.enter(item));
    const sendAll = async (): Promise<void> => {
      while (ready.length > 0) {
        const batch = takeBatch(ready, requestBytes);
        const given = await send(api, batch, call);
        for (const [i, item] of batch.entries()) {
          const answer = given[i]!;
          answers[item.index] = answer;
          const next = isSent(answer) ? keys.done(item) : undefined;
          if (next !== undefined) ready.push(next);
        }
      }
    };
    await Promise.all(Array.from({ length: Math.min(requests, items.length) }, sendAll));
    return answers;
  }

  return {
    ...repeatableAnyTime(options),
    ...sendsKeyAs(() => (fifo ? "sqs" : "none")),
    deliverBatch(effects, context) {
      const call = { signal: context.signal, doubtsRepeats: hasResultRoute(context) };
      return sendAllFitting(effects, (list) => sendBatch(list, call));
    },
  };
}

/** Makes messages of effects, and refuses those that SQS cannot carry, together with the later ones of their keys. */
function prepare(
  effects: readonly Effect[],
  fifo: boolean,
  options: PlainOption,
): { readonly answers: (Answer | undefined)[]; readonly items: readonly Item[] } {
  const answers: (Answer | undefined)[] = effects.map(() => undefined);
  const items: Item[] = [];
  const failedKeys = new Set<string | undefined>();
  for (const [index, effect] of effects.entries()) {
    const { key: group } = effect;
    if (group !== undefined && failedKeys.has(group)) continue;
    try {
      items.push({ ...fitTrace(effect, (one) => sqsEntry(one, fifo, options)), index, group });
    } catch (error) {
      answers[index] = refused(error);
      failedKeys.add(group);
    }
  }
  return { answers, items };
}

/** Removes as many items as fit into one request. */
function takeBatch(ready: Item[], mostBytes: number): readonly Item[] {
  let bytes = 0;
  const end = ready.findIndex((item, i) => {
    bytes += item.bytes;
    return i === mostEntries || (i > 0 && bytes > mostBytes);
  });
  return ready.splice(0, end === -1 ? ready.length : end);
}

// The request was refused because of a message in it.
const aboutMessages = /TooLong|^Invalid(?:Message|Parameter|Attribute)/;

async function send(api: SqsApi, items: readonly Item[], call: Call): Promise<readonly Answer[]> {
  // SQS would have refused a wrong message each time, so such a refusal holds for all requests.
  const ofAllRequests = (answer: Answer, isRepeat: boolean): Answer =>
    call.doubtsRepeats && isRepeat && isAgain(answer) ? withDoubt(answer) : answer;
  try {
    const entries = items.map(({ entry }) => entry);
    return (await api.send(entries, call.signal)).map((one) => ofAllRequests(answerOf(one), one.isRepeat));
  } catch (error) {
    const name = errorName(error);
    if (!aboutMessages.test(name))
      return items.map(() => ofAllRequests(requestFailed(name), wasRepeated(error)));
    if (items.length === 1) return [overLimit(new Error(`SQS refused the message: ${name}.`))];
    // Alone, each message shows whether it is the wrong one.
    const alone = await Promise.all(items.map((item) => send(api, [item], call)));
    return alone.flat();
  }
}

function answerOf({ failure, messageId }: SentEntry): Answer {
  if (failure === undefined) return sent({ messageId });
  const error = new Error(`SQS did not accept the message: ${errorName({ code: failure.code })}.`);
  if (failure.final) return overLimit(error);
  return again(error, { fault: "destination", ambiguous: failure.code === notAnswered });
}

function requestFailed(name: string): Answer {
  const error = new Error(`The request to SQS failed: ${name}.`);
  if (isTurnedAway(name)) return again(error, { fault: "destination" });
  if (isNetwork(name)) return again(error, { fault: "destination", ambiguous: true });
  return unproven(again(error, { fault: "destination" }));
}
