import { causes, InboxError } from "../errors.ts";
import { printable } from "../util/show-value.ts";

// Not found in a bundle, where this package and your code are one file.
const own = /^(?:file:\/\/)?(.*\/)observe\/place-of\.[jt]s$/.exec(import.meta.url)?.[1];
const frame = /^ +at (?:.*\()?(?:async )?(?:file:\/\/)?((?:\/|[A-Za-z]:\\)[^()]+:\d+:\d+)\)?$/;
const isForeign = (path: string): boolean =>
  path.includes("node_modules") || (own !== undefined && path.startsWith(own));

/** Finds where your own code threw the error: the first frame outside of packages, such as `/app/handler.js:12:5`. */
export const placeOf = (error: unknown): string | undefined =>
  [...causes(error)].flatMap((link) => (link instanceof InboxError ? [] : placesIn(link)))[0];

/** Lists the frames of your own code in one error's stack, the innermost first. */
export const placesIn = (error: unknown): readonly string[] =>
  framesOf(error).flatMap((line) => {
    const path = frame.exec(line)?.[1];
    return path === undefined || isForeign(path) ? [] : [printable(path)];
  });

function framesOf(link: unknown): readonly string[] {
  try {
    const { name, stack, message } = link as Error;
    // Prisma's stack ends in its runtime. Its message names the call, if it knows it.
    if (name === "DriverAdapterError") return [];
    if (name.startsWith("PrismaClient"))
      return [` at ${/` invocation in\n(.{1,400})\n/.exec(message)?.[1] ?? ""}`];
    // The message may contain lines that look like frames.
    const from = stack!.indexOf(message) + message.length;
    return stack!
      .slice(from, from + 8_000)
      .split("\n")
      .filter((line) => line.length < 500);
  } catch {
    return [];
  }
}
