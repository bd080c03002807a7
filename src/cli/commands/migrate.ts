import type { Command } from "commander";
import { driverFor } from "../../store/drivers/detect.ts";
import { showValue } from "../../util/show-value.ts";
import { migrateSchema, printMigrations } from "../../store/schema/install.ts";
import { command, withStore, type StoreOptions } from "../command.ts";
import { UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { moduleOption, schemaOption } from "../flags/options.ts";

interface Options extends StoreOptions {
  readonly role?: string;
  readonly print?: true;
  readonly transaction: boolean;
}

const notes = `
Run it as the owner of the tables, who needs the create privilege on the
database. It keeps trying until no transaction uses a table that it must change.
New messages wait during each attempt: half a second at first, and later up to
10 seconds. If a schema has lost tables of the inbox, the command creates
nothing there. With a pattern for --schema, it only warns of such a schema.

The script of --print skips what the database has. If a table that it must
change stays in use, it fails within ten seconds and changes nothing. The tables
that it changes stay locked until your tool commits.

Examples:
  $ inbox migrate --module consumer.ts --role app
  $ inbox migrate --print --no-transaction > inbox.sql`;

/** `inbox migrate`: brings the inbox's tables to this release's version. */
export const migrateCommand = (io: Io): Command =>
  command("migrate", "create or update the inbox's tables", notes)
    .addOption(moduleOption())
    .addOption(schemaOption())
    .option("--role <name>", "grant this role the read and write privileges that a service needs")
    .option("--print", "print the SQL instead of running it; needs no database")
    .option("--no-transaction", "with --print: leave begin and commit to your migration tool")
    .action(async (options: Options) => {
      const { schema, role, print, transaction, json } = options;
      if (print) return io.print((await printMigrations({ schema, role, transaction })).trimEnd());
      if (!transaction) throw new UsageError("--no-transaction needs --print.");
      await withStore(io, options, async ({ pool, description }) => {
        const result = await migrateSchema(driverFor(pool), {
          schema,
          role,
          onProgress: (doing) => io.say(`${doing}.`),
        });
        const { from, to, applied } = result;
        if (json) io.print(JSON.stringify({ schema, ...result }));
        const before = applied[0] === "conversion" ? "converted to version" : `version ${from} to`;
        const change =
          applied.length === 0 ? ` is at version ${to} already` : `: ${before} ${to} (${applied.join(", ")})`;
        io.say(`Schema "${schema}" on ${description}${change}.`);
        if (role !== undefined) io.say(`Granted role ${showValue(role)} the right to use its tables.`);
      });
    });
