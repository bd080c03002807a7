import type { Command } from "commander";
import { endPreview, findSchedule, refuseIfDeclared, scheduleName } from "../../operate/schedules.ts";
import { deciderOf, decisionCommand, withStore, type DecisionOptions } from "../command.ts";
import type { Io } from "../io.ts";

interface Options extends DecisionOptions {
  readonly consumer?: string;
}

const notes = `
Use this after you have removed a route with a schedule, or the option itself.
Until then, the doctor reports its next tick as overdue.

Missed ticks will never run. Ticks that are stored already stay, like other
messages. If a route declares the schedule again, it begins with its next tick.

The command fails while a running process declares the schedule. After the last
call of runDue that has declared it, wait for two and a half times its everyMs.
To hold ticks back for a while, use "inbox pause --route" instead.

Examples:
  $ inbox schedule end nightly --dry-run
  $ inbox schedule end nightly --consumer billing --why "the bank does it now"`;

/** `inbox schedule end`: says that a schedule will not come back. */
export const scheduleEndCommand = (io: Io): Command =>
  decisionCommand("end", "end a schedule that no route declares any more", notes)
    .argument("<route>", "the route's name, as shown by inbox status")
    .option("--consumer <name>", "the route's consumer, if several have this route")
    .action((route: string, options: Options) =>
      withStore(io, options, async ({ store, admin }) => {
        const schedule = await findSchedule(store, { route, consumer: options.consumer });
        refuseIfDeclared(store, schedule);
        const { consumer, status } = schedule;
        let changed = status !== undefined;
        if (status !== undefined) io.say(endPreview(status));
        if (changed && !options.dryRun)
          changed = await admin.endSchedule({ consumer, route }, await deciderOf(io, options));
        const done = !changed ? "was ended already" : options.dryRun ? "would be ended" : "is ended";
        io.say(`The schedule of ${scheduleName(schedule)} ${done}.`);
        if (options.json) io.print(JSON.stringify({ consumer, route, nextAt: status?.nextAt, changed }));
      }),
    );
