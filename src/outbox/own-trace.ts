// A timer begins its own trace, and other effects for a route continue theirs. Their messages look alike, so a header tells them apart.
// It marks the effects that are not timers, because the timers of earlier releases have no mark.
import { traceHeaders } from "../message/trace-headers.ts";
import { isFromOutbox } from "../store/queue/earlier-messages.ts";
import { isDelayed, type EffectCall } from "./timer-key.ts";

type Headers = Readonly<Record<string, string>>;

const mark = "inbox-continues-trace";

/** Returns the headers of an effect for a route. A timer never has the mark, even if a handler passes on its message's headers. */
export function withTraceMark(headers: Headers, call: EffectCall): Headers {
  const { [mark]: _, ...others } = headers;
  const hasTrace = (name: string): boolean => traceHeaders.some((names) => names.test(name));
  return !isDelayed(call) && Object.keys(others).some(hasTrace) ? { ...others, [mark]: "true" } : others;
}

/** Whether the trace in a message's headers is only its cause, and so must not be continued. */
export const beginsOwnTrace = (message: { readonly producer: string; readonly headers: Headers }): boolean =>
  isFromOutbox(message) && !Object.keys(message.headers).includes(mark);
