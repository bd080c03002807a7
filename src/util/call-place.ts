/** Returns a place in the user's code, such as `/app/billing.ts:17:9`. */
export type Place = () => string;

/** The first frame may be a built-in function, such as `Array.map`. */
const frames = 2;

/** Returns the stack of the current call, with so many frames. An ORM alone can fill the usual ten. */
export function stackTrace(depth = 60, below: (...args: never[]) => unknown = stackTrace): Error {
  const trace = { name: "Error", message: "" };
  const limit = Error.stackTraceLimit;
  Reflect.set(Error, "stackTraceLimit", depth);
  Error.captureStackTrace(trace, below);
  Reflect.set(Error, "stackTraceLimit", limit);
  return trace;
}

/** Notes where `called` was called. That takes microseconds, so do it rarely. The text is made only when it is asked for. */
export function callPlace(called: (...args: never[]) => unknown): Place {
  const trace = stackTrace(frames, called);
  return () => {
    const [, named, bare] = /^\s*at (?:.*? \((.+:\d+:\d+)\)|(.+:\d+:\d+))$/m.exec(String(trace.stack)) ?? [];
    return named ?? bare ?? unknownPlace();
  };
}

export const unknownPlace: Place = () => "an unknown place";
