import { traceHeaders } from "../message/trace-headers.ts";
import { showValue } from "../util/show-value.ts";
import { isSent, refused, type Answer, type Refused } from "./answer.ts";
import type { Effect } from "./effect.ts";

type Answers = readonly (Answer | undefined)[];

const overLimits = new WeakSet<Answer>();
const warned = new Set<string>();

/** A refusal that the size of the headers may have caused. It must prove that nothing has arrived. */
export const overLimit = (error: unknown, status?: number): Refused => asOverLimit(refused(error, status));

/** Returns a copy of any such answer that `sendFitting` recognizes. */
export function asOverLimit<Kind extends Answer>(given: Kind): Kind {
  const answer = { ...given };
  overLimits.add(answer);
  return answer;
}

/** Counts the characters in the values of an effect's trace headers. */
export const traceLength = ({ headers }: Effect): number =>
  Object.entries(headers)
    .filter(([name]) => traceHeaders.some((kind) => kind.test(name)))
    .reduce((sum, [, value]) => sum + value.length, 0);

/** Builds an effect's message, with fewer trace headers each time that `build` throws. */
export function fitTrace<Message>(effect: Effect, build: (effect: Effect) => Message): Message {
  try {
    return build(effect);
  } catch (error) {
    const smaller = withLessTrace(effect);
    if (smaller === undefined) throw error;
    const message = fitTrace(smaller, build);
    warnOnce(effect, smaller);
    return message;
  }
}

/**
 * Sends an effect, with fewer trace headers each time that the answer is `overLimit`.
 *
 * It sends up to four more times within one attempt, and a rate limit does not count those requests. Trace headers are
 * known by name, even if the user has set them, and other headers stay. The limits are:
 * - SQS: ten attributes, and the queue's message size.
 * - Pub/Sub: 100 attributes, 1,024 bytes for each value, and the message size.
 * - RabbitMQ: 64 KiB of headers, or the connection's `frameMax` if that is lower.
 * - NATS and Kafka: the size that the server, stream or topic accepts.
 * - HTTP: the server responds with 431. A 400 or 413 counts too if the trace headers exceed 4 KiB.
 */
export async function sendFitting(
  effect: Effect,
  send: (effect: Effect) => Promise<Answer>,
): Promise<Answer> {
  const first = await send(effect);
  const smaller = overLimits.has(first) ? withLessTrace(effect) : undefined;
  if (smaller === undefined) return first;
  const answer = await sendFitting(smaller, send);
  if (isSent(answer)) warnOnce(effect, smaller);
  return answer;
}

/** `sendFitting` for a batch. Effects that waited behind a refusal stay without an answer, so the relay takes them again. */
export async function sendAllFitting(
  effects: readonly Effect[],
  send: (effects: readonly Effect[]) => Promise<Answers>,
): Promise<Answers> {
  const answers = [...(await send(effects))];
  const failedKeys = new Set<string | undefined>();
  const repeats: { readonly index: number; readonly smaller: Effect }[] = [];
  for (const [index, effect] of effects.entries()) {
    const answer = answers[index];
    if (answer !== undefined && isSent(answer)) continue;
    const smaller = answer !== undefined && overLimits.has(answer) ? withLessTrace(effect) : undefined;
    if (smaller !== undefined) {
      answers[index] = undefined;
      // It must not overtake an earlier effect of its key.
      if (!failedKeys.has(effect.key)) repeats.push({ index, smaller });
    }
    if (effect.key !== undefined) failedKeys.add(effect.key);
  }
  if (repeats.length === 0) return answers;
  const later = await sendAllFitting(
    repeats.map(({ smaller }) => smaller),
    send,
  );
  for (const [i, { index, smaller }] of repeats.entries()) {
    const answer = later[i];
    answers[index] = answer;
    if (answer !== undefined && isSent(answer)) warnOnce(effects[index]!, smaller);
  }
  return answers;
}

/** Returns the effect without its least important trace headers, if it has any. */
function withLessTrace(effect: Effect): Effect | undefined {
  const headers = Object.entries(effect.headers);
  const kind = traceHeaders.find((one) => headers.some(([name]) => one.test(name)));
  return kind && { ...effect, headers: Object.fromEntries(headers.filter(([name]) => !kind.test(name))) };
}

/** A destination has no logger, so this is a warning of the process. */
function warnOnce({ destination, headers }: Effect, smaller: Effect): void {
  if (warned.has(destination)) return;
  warned.add(destination);
  const name = Object.keys(headers).find((one) => !Object.hasOwn(smaller.headers, one));
  process.emitWarning(
    `An effect exceeds the limits of the destination ${showValue(destination)}, so the relay leaves out trace headers, ` +
      `such as ${showValue(name)}. To keep them, send fewer or smaller headers.`,
    { code: "INBOX_TRACE_HEADERS" },
  );
}
