import { createWriteStream } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { InvalidArgumentError, Option, type Command } from "commander";
import { listFields, type SentColumns } from "../../operate/reconcile/list-record.ts";
import { refuseUnknown } from "../../operate/known-names.ts";
import { reconcile } from "../../operate/reconcile/reconcile.ts";
import { sentFile } from "../../operate/reconcile/sent-file.ts";
import { sentInbox, sentQuery } from "../../operate/reconcile/sent-query.ts";
import type { SentSource } from "../../operate/reconcile/sent.ts";
import { postgres } from "../../store/postgres.ts";
import { command, withStore, type StoreOptions } from "../command.ts";
import { openDatabase, type Database } from "../database/database.ts";
import { exitCodes, UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { duration, moduleOption, routeOption, schemaOption, time, wholeNumber } from "../flags/options.ts";
import { variable } from "../loader/packages.ts";
import { createPrinter, needsAttention } from "../output/reconcile-output.ts";
import { readTextFile } from "../input/read-input.ts";

interface Options extends StoreOptions {
  readonly consumer: string;
  readonly route?: string;
  readonly file?: string;
  readonly query?: string;
  readonly queryFile?: string;
  readonly otherConsumer?: string;
  readonly otherSchema: string;
  readonly sentDatabase?: string;
  readonly producer?: string;
  readonly tenant?: string;
  readonly format?: "ids" | "ndjson" | "csv";
  readonly column?: SentColumns;
  readonly fingerprint?: "bytes" | "json";
  readonly since?: Date;
  readonly until?: Date;
  readonly margin: number;
  readonly limit?: number;
}

const notes = `
The list of sent messages can come from a file (plain ids, JSON or CSV), a query
or another consumer. It needs an id column. The producer, tenant, time and
payload columns are optional. In a query, $1 and $2 are the start and end of the
time range. The command changes nothing.

A file may be UTF-8 or UTF-16. It may have an id or a JSON object on each line,
a JSON array of up to 64 MiB, or a table with a header, as CSV or as psql prints
it. Write each time with its zone, unless it is a Unix time or the column's name
ends with (UTC). If the column "time" is not the time of sending, ignore it with
--column time=.

If you extend --until to the present, a message on its way is "recent", or
"missing" if its row has no time.

Examples:
  $ inbox reconcile --module consumer.ts --producer payments --file sent.txt
  $ inbox reconcile --consumer accounting --producer payments --file sent.txt
  $ inbox reconcile --consumer accounting --producer payments \\
      --file export.csv --column "id=Payment ID"
  $ inbox reconcile --consumer accounting --producer payments \\
      --sent-database SHOP_URL --query-file sent.sql --since 2026-11-29
  $ inbox reconcile --consumer projection --other-consumer accounting --json

Exit code 3: something is missing, extra, conflicting, in quarantine,
unaccounted for or unchecked.`;

/** `inbox reconcile`: compares what was sent with what a consumer has applied. */
export const reconcileCommand = (io: Io): Command =>
  command("reconcile", "compare what was sent with what was applied", notes)
    .requiredOption("--consumer <name>", "the consumer to check")
    .option("--file <path>", "a list of what was sent; - reads stdin")
    .option("--query <sql>", "a select statement that returns what was sent")
    .option("--query-file <path>", "like --query, but read from a file")
    .option("--other-consumer <name>", "compare with the messages that this consumer has applied")
    .option("--other-schema <name>", "the schema that holds the other consumer's tables", "inbox")
    .option("--sent-database <variable>", "the environment variable that holds the producer's database URL")
    .option("--producer <name>", "the default producer; only its messages are reported as extra")
    .option("--tenant <name>", "the default tenant; only its messages are reported as extra")
    .addOption(
      new Option(
        "--format <format>",
        "the file's format (default: detected from its name and content)",
      ).choices(["ids", "ndjson", "csv"]),
    )
    .option("--column <field=name>", "map a field to its name in the file (repeatable)", column)
    .addOption(new Option("--fingerprint <by>", "how payloads are compared").choices(["bytes", "json"]))
    .option("--since <time>", "the start of the time range, such as 2030-01-31T12:00Z", time)
    .option("--until <time>", "the end of the time range, exclusive (default: now minus --margin)", time)
    .addOption(
      new Option("--margin <duration>", "the allowance for clock skew and delivery time")
        .argParser(duration)
        .default(300_000, "5m"),
    )
    .option(
      "--limit <n>",
      "the maximum number of differences to print (default: 100, or all with --json)",
      wholeNumber(0, 1e9),
    )
    .addOption(moduleOption())
    .addOption(routeOption())
    .addOption(schemaOption())
    .action((options: Options) => {
      checkSource(options);
      const sentUrl = sentUrlOf(io, options.sentDatabase);
      if (options.file === undefined && (options.format ?? options.column) !== undefined)
        io.say("warning: --format and --column are ignored without --file.");
      return withStore(io, { ...options, maxConnections: 3 }, async ({ store, pool }) => {
        const { consumer, producer, tenant, since, until, margin: marginMs } = options;
        let sentDatabase: Database | undefined;
        let directory: string | undefined;
        try {
          if (sentUrl !== undefined)
            sentDatabase = await openDatabase(
              { ...io, env: { ...io.env, DATABASE_URL: sentUrl } },
              { local: "existing", maxConnections: 1 },
            );
          if (options.file === "-") directory = await mkdtemp(join(tmpdir(), "inbox-sent-"));
          const spooled = directory && (await spoolStdin(directory));
          const { difference: onDifference, report } = createPrinter(io, options.json, options.limit);
          const sentPool = sentDatabase?.pool ?? pool;
          const { otherConsumer: name, otherSchema: schema } = options;
          if (name !== undefined)
            await refuseUnknown(postgres(sentPool, { schema }), { kind: "consumer", name });
          const sent = sourceOf(options, sentPool, spooled);
          const producers = producer === undefined ? undefined : [producer];
          const routes = store.routes?.filter(({ route }) => route === (options.route ?? route));
          const span = { since, until, marginMs };
          const found = await reconcile({
            store: { ...store, routes },
            consumer,
            sent,
            producers,
            tenant,
            ...span,
            onDifference,
          });
          report(found);
          if (needsAttention(found)) io.end(exitCodes.foundSomething);
        } finally {
          if (directory !== undefined) await rm(directory, { recursive: true, force: true });
          await sentDatabase?.close();
        }
      });
    });

function column(text: string, before: SentColumns | undefined): SentColumns {
  const field = listFields.find((one) => text.startsWith(`${one}=`));
  if (field !== undefined) return { ...before, [field]: text.slice(field.length + 1) };
  throw new InvalidArgumentError(`It must be FIELD=NAME. The fields are ${listFields.join(", ")}.`);
}

function checkSource({ file, query, queryFile, otherConsumer, sentDatabase }: Options): void {
  const given = [file, query, queryFile, otherConsumer].filter((value) => value !== undefined);
  if (given.length !== 1) {
    throw new UsageError(
      "Give one list of what was sent: --file, --query, --query-file or --other-consumer.",
    );
  }
  if (sentDatabase !== undefined && file !== undefined) {
    throw new UsageError("--sent-database needs --query, --query-file or --other-consumer.");
  }
}

function sourceOf(options: Options, pool: unknown, spooled: string | undefined): SentSource {
  const { file, query, queryFile, otherConsumer: consumer, otherSchema, producer, tenant, format } = options;
  const fingerprint = options.fingerprint && { by: options.fingerprint };
  if (file !== undefined)
    return sentFile(spooled ?? file, { producer, tenant, format, columns: options.column, fingerprint });
  if (consumer !== undefined)
    return sentInbox(postgres(pool, { schema: otherSchema }), { consumer, producer });
  const text = query ?? readTextFile(queryFile ?? "");
  return sentQuery(pool, text, { producer, tenant, fingerprint, name: queryFile });
}

/** Takes the name of a variable, because everyone on the machine can see the command line. */
function sentUrlOf(io: Io, name: string | undefined): string | undefined {
  if (name === undefined) return undefined;
  if (name.includes(":"))
    throw new UsageError("--sent-database takes the name of an environment variable, not a URL.");
  return variable(io, name);
}

/** Copies stdin to a file, because the list is read twice. */
async function spoolStdin(directory: string): Promise<string> {
  const path = join(directory, "stdin");
  await pipeline(process.stdin, createWriteStream(path, { mode: 0o600 }));
  return path;
}
