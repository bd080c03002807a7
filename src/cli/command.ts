import { Command } from "commander";
import { userInfo } from "node:os";
import type { ConsumerChanges } from "../consumer/definition.ts";
import type { OpenConsumer } from "../consumer/open-consumer.ts";
import { createAdmin } from "../operate/admin.ts";
import type { Admin } from "../operate/admin-types.ts";
import type { Driver } from "../store/drivers/driver.ts";
import { shapeOf } from "../store/drivers/shapes.ts";
import { postgres } from "../store/postgres.ts";
import type { Decider } from "../store/quarantine/decision.ts";
import { homeStore, isSchemaStores, type SchemaStores } from "../store/many-schemas/schema-stores.ts";
import type { Store } from "../store/store.ts";
import { tuning } from "../util/tuning.ts";
import { withAnswerLimit } from "./database/answer-limit.ts";
import { loadConfig, type Config } from "./loader/config.ts";
import type { DeclaredModule } from "./loader/load-consumer.ts";
import { openPool, type OpenOptions } from "./database/database.ts";
import { isSeveral } from "./database/each-schema.ts";
import { UsageError } from "./exit-codes.ts";
import type { HttpAddress } from "./service/health-server.ts";
import type { Io } from "./io.ts";
import { refuseIfLocked } from "./database/lock-notice.ts";
import { serveMetrics } from "./service/metrics-server.ts";
import { moduleOption, schemaOption } from "./flags/options.ts";
import { refuseUnknownNames } from "./flags/named.ts";
import type { ConsumerDefinition } from "../consumer/definition.ts";
import { familyOf } from "../message/descent.ts";
import { ownHistories } from "../store/history/destination-history.ts";
import type { QueueFilter } from "../store/queue/queue-name.ts";
import { ownRoutes } from "../store/queue/route-names.ts";
import { ownHidden } from "../message/hidden.ts";
import { unlessThrown } from "../errors.ts";
import { createRedaction, type Redaction } from "../operate/redact.ts";

/** A command with the options that all have. `notes` stand below its options, in lines of at most 80 characters. */
export const command = (name: string, description: string, notes = ""): Command =>
  new Command(name)
    .description(description)
    .option("--json", "print data as JSON")
    .addHelpText("after", notes);

/** The values of `storeCommand`. */
export interface StoreOptions {
  readonly schema: string;
  readonly config?: string;
  readonly json?: true;
  /** Where to serve metrics, for commands that have this option. */
  readonly metrics?: HttpAddress;
}

/** A command that works with the inbox's tables: see `withStore`. */
export const storeCommand = (name: string, description: string, notes?: string): Command =>
  command(name, description, notes)
    .addOption(moduleOption())
    .addOption(schemaOption())
    .option("--config <module>", "a module that exports payloadKeys (default: INBOX_CONFIG)");

/** The values of `decisionCommand`. */
export interface DecisionOptions extends StoreOptions {
  readonly why?: string;
  readonly by?: string;
  readonly dryRun?: true;
}

/** A command that records who decided something, and why: see `deciderOf`. */
export const decisionCommand = (name: string, description: string, notes?: string): Command =>
  storeCommand(name, description, notes)
    .option("--dry-run", "show what would happen without changing anything")
    .option("--why <reason>", "the reason to record")
    .option("--by <name>", "the name to record (default: your system user name)");

/** Returns the consumer's module, for a command that cannot work without it. Throws a usage error. */
export function neededModule({ declared }: Io): DeclaredModule {
  if (declared !== undefined) return declared;
  throw new UsageError("This command needs your consumer. Give its module with --module.");
}

/** What a command works with. */
export interface Opened {
  /** With several schemas, `inbox`. */
  readonly store: Store;
  /** The schemas, if `--schema` or the module names several. Only `relay` and `console` see them: other commands run once for each. */
  readonly stores: SchemaStores | undefined;
  readonly admin: Admin;
  /** The command's own pool, or the pool of the declared consumer. */
  readonly pool: unknown;
  /** The declared consumer, if the command line names its module. */
  readonly parts: OpenConsumer | undefined;
  readonly config: Config;
  readonly redaction: Redaction;
  /** The database for people, without secrets. */
  readonly description: string;
}

/** Connects, runs `use`, disconnects, and resolves with what `use` did. A long run shows its progress, so a service must call `io.status("")`. */
export async function withStore<Result>(
  io: Io,
  options: Omit<StoreOptions, "json"> &
    Partial<OpenOptions> &
    QueueFilter & { readonly changes?: ConsumerChanges },
  use: (opened: Opened) => Promise<Result>,
): Promise<Result> {
  const { schema, local = "existing", maxConnections = 1, answerMs, metrics } = options;
  const config = await loadConfig(io, options.config);
  const forMetrics = metrics === undefined ? 0 : 1;
  const opening = { local, maxConnections: maxConnections + forMetrics, answerMs };
  const { pool, description, parts, close } = await openPool(io, opening, options.changes);
  try {
    io.status("Working");
    const { payloadKeys, ...hidden } = config;
    const common = {
      payloadKeys,
      [ownHidden]: { ...(parts && homeStore(parts.store).hidden), ...hidden },
      [ownHistories]: parts && homeStore(parts.store).histories,
      [ownRoutes]: parts && homeStore(parts.store).routes,
    };
    const stores = isSeveral(schema)
      ? postgres(pool, { ...common, schema: () => "inbox", schemas: schema })
      : undefined;
    // The command's own pool of `pg` has the limit already.
    const needsLimit = parts !== undefined || shapeOf(pool) !== "pg pool";
    const limit = needsLimit &&
      answerMs !== undefined && { [tuning]: { wrap: (driver: Driver) => withAnswerLimit(driver, answerMs) } };
    const store = {
      ...(stores?.home ??
        postgres(pool, { ...common, schema, prepare: parts?.definition.prepare, ...limit })),
      onlyProducers: parts && producersAt(parts.definition, options.destination),
    };
    await using _ = metrics && (await serveMetrics(io, metrics, stores === undefined ? store : undefined));
    await refuseUnknownNames(io, store);
    return await use({
      store,
      stores: isSchemaStores(parts?.store) ? parts.store : stores,
      admin: createAdmin({ store }),
      pool,
      parts,
      config,
      redaction: createRedaction(config),
      description,
    });
  } finally {
    io.status("");
    await close();
  }
}

/** Whose effects the consumer's relay sends to a destination. `undefined`: it has no such destination. */
function producersAt(definition: ConsumerDefinition, destination = ""): readonly string[] | undefined {
  const { name, outbox, formerConsumer = name, destinations = {} } = definition;
  if (!Object.hasOwn(destinations, destination)) return undefined;
  return (outbox?.producer === undefined ? [name, formerConsumer] : [outbox.producer]).map(familyOf);
}

/** `withStore` for a command that only looks. Among several schemas, it gives up on one that does not answer, so that the others get their turn. */
export function withStoreInTime<Result>(
  io: Io,
  options: StoreOptions,
  use: (opened: Opened) => Promise<Result>,
): Promise<Result> {
  if (!io.manySchemas) return withStore(io, options, use);
  return withStore(io, { ...options, answerMs: 30_000 }, async (opened) => {
    // A statement that is given up here would stay blocked in the server, and keep its connection.
    await refuseIfLocked(opened.store);
    return use(opened);
  });
}

/** Asks for the reason on a terminal. Throws a usage error if it is missing. */
export async function deciderOf(io: Io, options: DecisionOptions): Promise<Decider> {
  const reason = options.why ?? (await io.ask("Why? ")) ?? "";
  if (reason.trim() === "") throw new UsageError("A decision needs a reason. Add --why.");
  return { by: deciderName(io, options), why: reason };
}

/** Returns `--by`, or else the user of the operating system. Throws a usage error if that is empty. */
export function deciderName(io: Io, { by = systemUser(io) }: Pick<DecisionOptions, "by">): string {
  if (by.trim() === "") throw new UsageError("A decision needs the name of who makes it. Add --by.");
  return by;
}

/** The user of the operating system. Empty if it has no name. */
export function systemUser(io: Io): string {
  // A user id may have no name, as in many containers.
  return unlessThrown(() => userInfo().username) ?? io.env["USER"] ?? io.env["LOGNAME"] ?? "";
}

/** What is about to happen to how many. */
export interface Count {
  /** Such as "4 open entries match". */
  readonly fit: string;
  readonly count: number;
  readonly verb: string;
  /** The option that confirms the number without a terminal. */
  readonly option: string;
  /** Said if another number is typed, such as "Nothing was decided." */
  readonly refused: string;
}

/** Asks for the number on a terminal, so that it is read. Throws a usage error unless it is confirmed. */
export async function confirmCount(io: Io, { fit, count, verb, option, refused }: Count): Promise<void> {
  const answer = await io.ask(`${fit}. To ${verb} ${count === 1 ? "it" : "them"}, type the number: `);
  if (answer === undefined) throw new UsageError(`${fit}. Confirm this with ${option} ${count}.`);
  if (answer.trim() !== String(count)) throw new UsageError(refused);
}

/** Throws a usage error if the count is above `--at-most`. Without that option, asks for the number. */
export async function confirmAtMost(
  io: Io,
  atMost: number | undefined,
  question: Omit<Count, "option">,
): Promise<void> {
  const { fit, count, refused } = question;
  if (atMost === undefined) return confirmCount(io, { ...question, option: "--at-most" });
  if (count > atMost) throw new UsageError(`${fit}, more than --at-most ${atMost}. ${refused}`);
}
