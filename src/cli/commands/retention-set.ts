import { Argument, type Command } from "commander";
import { forDuration, showDuration } from "../../util/duration.ts";
import { effectsWindow, type RetentionScope } from "../../store/retention/set-window.ts";
import { deciderOf, decisionCommand, withStore, type DecisionOptions } from "../command.ts";
import { UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { duration } from "../flags/options.ts";
import { cell, counted } from "../output/table.ts";
import { warnOfMinutes } from "../flags/typed-values.ts";

interface Options extends DecisionOptions {
  readonly consumer?: string;
  readonly producer?: string;
  readonly effects?: true;
}

const notes = `
To find out how long to keep ids, run "inbox retention plan". Deleted ids cannot
be restored: redeliveries of those messages count as late, even if you extend
the window afterwards. Effects are kept at least as long as any consumer's ids.

Do not set a consumer's window below the retention option in its code. Its
processes extend the window again within ten minutes, but ids may have been
deleted by then.

Examples:
  $ inbox retention set 90d --consumer accounting --why "brokers keep 60d"
  $ inbox retention set 2d --consumer accounting --producer clicks --dry-run
  $ inbox retention set 90d --effects --why "partners repeat requests for 60d"
  $ inbox retention set forever --consumer accounting --why "an audit"`;

/** `inbox retention set`: sets how long ids are kept. */
export const retentionSetCommand = (io: Io): Command =>
  decisionCommand("set", "set how long message ids or effect ids are kept", notes)
    .addArgument(
      new Argument("<duration>", "the retention window, such as 14d or forever").argParser((text) =>
        text === "forever" ? text : duration(text),
      ),
    )
    .option("--consumer <name>", "set the window for this consumer's message ids")
    .option("--producer <name>", "only ids of this producer's messages")
    .option("--effects", "set the window for effect ids")
    .action((windowMs: number | "forever", options: Options) => {
      const scope = scopeOf(options);
      const { dryRun, json } = options;
      if (windowMs !== "forever") warnOfMinutes(io, windowMs);
      return withStore(io, options, async ({ admin, store }) => {
        if (dryRun) {
          const older = windowMs === "forever" ? 0 : await admin.countOlder(scope, windowMs);
          if (json) io.print(JSON.stringify({ older }));
          return io.say(`${counted(older, "id is", "ids are")} older.`);
        }
        await admin.setWindow(scope, windowMs, await deciderOf(io, options));
        if (json) io.print(JSON.stringify({ scope, windowMs }));
        const askedMs = windowMs === "forever" ? Infinity : windowMs;
        const keptMs = scope === "effects" ? ((await effectsWindow(store)) ?? Infinity) : askedMs;
        const reason =
          keptMs > askedMs
            ? `, because a consumer keeps its ids that long. Your ${showDuration(askedMs)} applies only when no consumer keeps ids longer`
            : "";
        io.say(`Ids of ${describe(scope)} are kept ${forDuration(keptMs)}${reason}.`);
      });
    });

function scopeOf({ consumer, producer, effects }: Options): RetentionScope {
  if ((consumer === undefined) === (effects === undefined))
    throw new UsageError("Give either --consumer or --effects.");
  if (consumer !== undefined) return { consumer, producer };
  if (producer !== undefined) throw new UsageError("--producer needs --consumer.");
  return "effects";
}

function describe(scope: RetentionScope): string {
  if (scope === "effects") return "effects";
  return `${cell(scope.consumer)}${scope.producer === undefined ? "" : ` from ${cell(scope.producer)}`}`;
}
