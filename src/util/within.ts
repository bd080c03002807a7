/** Resolves with true if the promise settles within `ms` milliseconds, else with false. Rejects as the promise does. `ref`: as for timers. */
export const within = (
  promise: Promise<unknown>,
  ms: number,
  { ref = true }: { readonly ref?: boolean } = {},
): Promise<boolean> =>
  race(
    promise.then(() => true),
    { ms, ref },
    () => false,
  );

/**
 * Resolves with a broker's answer. Rejects if it takes longer than `ms` milliseconds; an answer that comes after that goes to
 * `late`.
 */
export const answerWithin = <T>(
  answer: Promise<T>,
  ms: number,
  what: string,
  late?: (answer: T) => unknown,
): Promise<T> =>
  race(answer, { ms, ref: true }, () => {
    if (late !== undefined) answer.then(late).catch(() => undefined);
    return Promise.reject(new Error(`The broker did not answer within ${ms} ms: ${what}.`));
  });

/** Settles as the promise does, or as `otherwise` does after `ms` milliseconds. */
export function race<T>(
  promise: Promise<T>,
  { ms, ref }: { readonly ms: number; readonly ref: boolean },
  otherwise: () => T | Promise<T>,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => resolve(otherwise()), ms);
    if (!ref) timer.unref();
    const stop = (): void => clearTimeout(timer);
    promise.then(stop, stop);
    promise.then(resolve, reject);
  });
}
