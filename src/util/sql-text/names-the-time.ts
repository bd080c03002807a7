/** `now` or `now()`, or a day with or without a time, alone or as an element. */
const timeText =
  /(?:^|[[({,'])[\s"]*(?:now|(?:[\d:.]+\s+)?(?:today|tomorrow|yesterday)(?:\s+\d[^"',]*)?)[\s"]*(?:$|[\]()},'])/i;
const deepest = 32;

/** Whether PostgreSQL would read this text as a time, range or array that depends on the time of the transaction. */
export const namesTheTime = (text: string): boolean => text.length < 80 && timeText.test(text);

/** Whether a parameter names the time of the transaction. `inFields`: the statement may read a time from a part of it, such as a JSON field. */
export function holdsTheTime(value: unknown, inFields: boolean, depth = 0): boolean {
  if (typeof value === "string")
    return inFields && /now|today|tomorrow|yesterday/i.test(value)
      ? value.split(/[",]/).some(namesTheTime)
      : namesTheTime(value);
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return false;
  if (!inFields && !Array.isArray(value)) return false;
  return depth > deepest || Object.values(value).some((part) => holdsTheTime(part, inFields, depth + 1));
}
