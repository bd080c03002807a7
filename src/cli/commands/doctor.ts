import type { Command } from "commander";
import { Alarm } from "../../doctor/alarm.ts";
import { doctor, type Finding } from "../../doctor/doctor.ts";
import { createLog } from "../../observe/log.ts";
import { reasonOf } from "../../observe/reason.ts";
import { alertOption, alertTo, type Alert, type AlertOptions } from "../service/alert.ts";
import { storeCommand, withStoreInTime, type StoreOptions } from "../command.ts";
import { exitCodes, UsageError } from "../exit-codes.ts";
import { loggerFor, type Io } from "../io.ts";
import { withLockNotice } from "../database/lock-notice.ts";
import { counted } from "../output/table.ts";
import { withModule } from "../output/with-module.ts";

const notes = `
Changes nothing. Each finding says what is wrong, why it matters and what to do.
The most urgent finding comes first.

To get alerts, run it with --alert from cron every five minutes. An ongoing
problem is reported only once.

If the doctor cannot reach the database, --alert posts on every run.

Exit code 3: the doctor found a problem.`;

const checked =
  "server, rights, consumers, sources, relays, quarantine, blocked keys, transactions, vacuum, indexes, cleanup, clock";

/** `inbox doctor`: what is wrong, and what to do about it. */
export const doctorCommand = (io: Io): Command =>
  storeCommand("doctor", "find out what is wrong, and what to do about it", notes)
    .addOption(alertOption())
    .action(async (options: StoreOptions & AlertOptions) => {
      const onProblem = alertTo(io, options);
      const looked = withStoreInTime(io, options, async ({ store, description }) => {
        const findings = await withLockNotice(io, store, () => doctor(store));
        if (onProblem) await new Alarm({ store, onProblem, log: createLog(loggerFor(io)) }).look(0, findings);
        const shown = findings.map((one) => ({
          ...one,
          commands: one.commands.map((line) => withModule(io, line)),
        }));
        if (options.json) io.print(JSON.stringify(shown));
        else for (const finding of shown) io.print(textOf(finding));
        if (findings.length === 0) return io.say(`Nothing wrong with ${description}. Checked: ${checked}.`);
        io.say(`${counted(findings.length, "finding", "findings")} on ${description}.`);
        io.end(exitCodes.foundSomething);
      });
      const sayWhy = (error: Error): void => io.say(`The alert was not delivered: ${error.message}`);
      await looked.catch(async (error: unknown) => {
        const command = io.manySchemas ? `inbox doctor --schema ${options.schema}` : "inbox doctor";
        if (!(error instanceof UsageError)) await onProblem?.(couldNotLook(command, error)).catch(sayWhy);
        throw error;
      });
    });

/** Told by each run: without the database, none can know what others have told. */
const couldNotLook = (command: string, error: unknown): Alert => ({
  problem: `"${command}" could not look for problems: ${reasonOf(error)}.`,
  why: "If the database is away, no message is processed either.",
  fix: "Run it by hand to see the whole error:",
  commands: [command],
});

const textOf = ({ code, problem, why, fix, commands }: Finding): string =>
  [`${code}: ${problem}`, why, fix, ...commands.map((line) => `  ${line}`), ""].join("\n  ").trimEnd() + "\n";
