import { parseRfc3339 } from "./rfc3339.ts";

const withZone =
  /^(\d{4})-?(\d\d)-?(\d\d)[T ](\d\d):?(\d\d)(?::?(\d\d)(?:[.,](\d{1,30}))?)? ?(?:Z|UTC|GMT|([+-]\d\d)(?::?(\d\d))?)(?: UTC|\[[\w/+-]{1,64}\])?$/i;

/** What `readTime` takes, for errors. */
export const timeRule = "a time with its zone, such as 2030-01-31T12:00:00Z, or a Unix time";

/**
 * Reads a time that can mean only one moment: ISO 8601 with a zone, also as PostgreSQL, Java and Go print it, an HTTP date, or
 * a Unix time. Returns `undefined` for anything else.
 */
export function readTime(written: string): Date | undefined {
  const text = written.trim();
  const match = withZone.exec(text);
  if (match === null) return /^\d+(\.\d+)?(e\+?\d+)?$/i.test(text) ? unixTime(Number(text)) : httpDate(text);
  const [, year, month, day, hour, minute, second = "00", part = "0", hours = "+00", minutes = "00"] = match;
  return parseRfc3339(`${year}-${month}-${day}T${hour}:${minute}:${second}.${part}${hours}:${minutes}`);
}

/** Reads seconds, milliseconds, microseconds or nanoseconds since 1970. From 2001 to 2099, the size tells the unit. */
export function unixTime(count: number): Date | undefined {
  const ms = [count * 1e3, count, count / 1e3, count / 1e6].find((one) => one >= 1e12 && one < 4.1e12);
  return ms === undefined ? undefined : new Date(Math.round(ms));
}

function httpDate(text: string): Date | undefined {
  if (text.length !== 29) return undefined;
  const date = new Date(text);
  return date.toUTCString() === text ? date : undefined;
}
