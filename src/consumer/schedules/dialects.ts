// Refuses the cron expressions that AWS, Quartz, Spring and Vixie cron do not all read as we would.
import { invalidOption } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";

/** AWS and Quartz count these from 1. Vixie cron and Spring count them from 0. */
const weekdays = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

/** The 2 of `mon#2` means the second Monday everywhere. */
const hasNumber = (weekday: string): boolean => /(?<!#)\d/.test(weekday);

/** Throws `invalid-option` if an expression that was copied from another tool could run at other times here. */
export function checkDialect(cron: string): void {
  const fields = cron.trim().split(/\s+/);
  const why = ambiguityOf(fields);
  if (why === undefined) return;
  const form = fiveFieldsOf(fields)?.join(" ");
  throw invalidOption(
    `schedule: ${showValue(cron, 128)} does not mean the same in all tools. ${why} ` +
      (form === undefined
        ? 'Write the minute, hour, day of the month, month and weekday, as in "0 9 * * mon-fri".'
        : `Write ${showValue(form, 128)}.`),
  );
}

function ambiguityOf(fields: readonly string[]): string | undefined {
  if (fields.some((field) => field.includes("?")))
    return "AWS and Quartz both use ?, but AWS begins with the minute, and Quartz with the second.";
  if (fields.length !== 5 && fields.length !== 6) return undefined;
  const hasSeconds = fields.length === 6;
  const [day, , weekday] = fields.slice(-3) as [string, string, string];
  if (hasSeconds && hasNumber(weekday))
    return "With six fields, weekday 1 is Sunday in Quartz and Monday in Spring, so use the names of the days.";
  // With a + before the weekday, the expression itself says that both must match.
  if (day === "*" || weekday === "*" || weekday.startsWith("+")) return undefined;
  if (hasSeconds || day.startsWith("*") || weekday.startsWith("*"))
    return (
      "Some tools run it if the day of the month or the weekday matches, and others only if both do. " +
      "For both, put + before the weekday. For either, use five fields, and begin neither of the two with *."
    );
  return undefined;
}

/** Returns the same times in five fields, if it is certain what an expression with `?` means. */
function fiveFieldsOf(given: readonly string[]): readonly string[] | undefined {
  const fields = given.map((field) => (field === "?" ? "*" : field.replace(/^0\//, "*/")));
  const hasMarkAt = (day: number): boolean => given[day] === "?" || given[day + 2] === "?";
  if (given.length === 5) return hasMarkAt(2) ? fields : undefined;
  // AWS has no second, and ends with the year.
  if (given.length === 6 && hasMarkAt(2) && !hasMarkAt(3) && fields[5] === "*") {
    const named = fields[4]!.replace(/(?<![#/])[1-7]/g, (day) => weekdays[Number(day) - 1]!);
    return [...fields.slice(0, 4), named];
  }
  // Quartz and Spring begin with the second, and Quartz may end with the year.
  const [second, , , , , weekday = "", year = "*"] = fields;
  const isCertain = hasMarkAt(3) && !hasMarkAt(2) && second === "0" && year === "*" && !hasNumber(weekday);
  return isCertain ? fields.slice(1, 6) : undefined;
}
