// With payloadKeys, the log does not say where an error was thrown, because a stack may quote a payload. The encrypted error has the place instead.

const mark = "\n(thrown at) ";

/** The text of an error as it is encrypted. */
export const withErrorPlace = (text: string, place: string | undefined): string =>
  place === undefined ? text : text + mark + place;

/** Stands between such a text and the name of who gave up on the message. */
export const givenUpMark = "\n(given up by) ";

/** Takes such a text apart again. */
export function splitError(stored: string): { error: string; errorPlace?: string; givenUpBy?: string } {
  const [at, end] = [stored.lastIndexOf(mark), stored.lastIndexOf(givenUpMark)];
  if (end > at)
    return { ...splitError(stored.slice(0, end)), givenUpBy: stored.slice(end + givenUpMark.length) };
  return at < 0
    ? { error: stored }
    : { error: stored.slice(0, at), errorPlace: stored.slice(at + mark.length) };
}
