import { setTimeout as pause } from "node:timers/promises";
import { hasCode, InboxError, invalidOption } from "../../errors.ts";
import { driverFor } from "../drivers/detect.ts";
import type { Driver, DriverConnection } from "../drivers/driver.ts";
import { connectWhenAwake } from "../drivers/wake-up.ts";
import { lookAt, readInstalled, refuseTooOld, useAdvice, type Place } from "./check-schema.ts";
import { nameSchema } from "../in-schema.ts";
import { alteredBy, missingTables, missingUpgrades, newFunctions, noteVersions } from "./changes.ts";
import { keepPlacement } from "./citus.ts";
import { conversion, partsOf, type Stage } from "./conversion/conversion.ts";
import { lossAmong, tablesAt } from "./lost-tables.ts";
import { thisRelease, type Release, type Upgrade } from "./release.ts";
import { carryRights, explainRights, grantRights, noteRights } from "./rights.ts";
import { quoteSchema, schemaFlag } from "./schema-name.ts";
import { migrationScript, type ScriptOptions } from "./script.ts";
import { limitLockWaits, timeoutsOff } from "./timeouts.ts";
import { aFunction, anything, aText, aWholeNumber, checkOptions } from "../../util/options/option-rules.ts";

/** Where to install, and for whom. */
export interface MigrateOptions {
  /** The schema that holds the inbox's tables: letters, digits and underscores. Default `inbox`. */
  readonly schema?: string | undefined;
  /** A role that may use the tables afterwards, but not change them. It gets the same privileges on tables that later releases add. */
  readonly role?: string | undefined;
  /** How long to wait for a connection, in milliseconds. Default 60,000, so that a suspended database can wake up. */
  readonly connectTimeoutMs?: number | undefined;
  /** Called before each stage of the upgrade from schema version 13, which can take minutes. */
  readonly onProgress?: ((doing: string) => void) | undefined;
}

/** What `migrate` found and did. */
export interface MigrateResult {
  /** The version it found, 0 if there was no inbox. */
  readonly from: number;
  /** The schema's version now. */
  readonly to: number;
  /** What ran, in order: `baseline` for a new schema, or the names of the upgrades and `functions`. If the first is `conversion`, `from` is 13: versions began again after it. */
  readonly applied: readonly string[];
}

/**
 * Brings the schema to this release's version, in one transaction. Any number of processes may call it at once: one
 * works, the others wait and find nothing to do. If a table is in use it tries again, so that running processes go on in the meantime, and then
 * commits each upgrade by itself. If there is nothing to do, it only needs the right to read. It leaves the schema of a later release as it is. Throws `schema-newer` if this
 * release is too old for it, `schema-missing` if installed tables are gone, and `rights-missing` with the grant to run.
 */
export async function migrateSchema(
  driver: Driver,
  options: MigrateOptions = {},
  release: Release = thisRelease(),
): Promise<MigrateResult> {
  let done: MigrateResult | undefined;
  let isStepwise = false;
  for (let lockMs = firstLockMs; ;) {
    try {
      const part = await migrateOnce(driver, options, { release, isStepwise, lockMs: Math.round(lockMs) });
      done = done?.applied.length
        ? { ...done, to: part.to, applied: [...done.applied, ...part.applied] }
        : part;
      if (done.to >= release.schemaVersion) return done;
      lockMs = firstLockMs;
      await pause(lockMs);
    } catch (error) {
      // A transaction was in the way, or this one lost a deadlock with it. Others go on before the next try.
      if (error !== tablesInUse && !hasCode(error, "40P01") && !hasCode(error, "55P03")) throw error;
      // Under load, the tables of all upgrades are never free at once: some transaction holds one while it waits for another.
      isStepwise = true;
      await pause(4 * lockMs);
      lockMs = Math.min(lockMs * 1.1, longestLockMs);
    }
  }
}

/** One try of a migration. */
interface Attempt {
  readonly release: Release;
  /** Whether to run only the next upgrade. */
  readonly isStepwise: boolean;
  /** How long traffic may have to wait for the locks. */
  readonly lockMs: number;
}

async function migrateOnce(
  driver: Driver,
  options: MigrateOptions,
  attempt: Attempt,
): Promise<MigrateResult> {
  const { release, lockMs } = attempt;
  const name = options.schema ?? "inbox";
  const schema = quoteSchema(name);
  const grants = options.role === undefined ? undefined : grantRights(schema, options.role);
  const connection = await connectWhenAwake(driver, options.connectTimeoutMs);
  let advice = "";
  try {
    // Whatever the role's default is: what is read under the lock must be what is committed by then.
    await connection.query("begin isolation level read committed");
    await connection.query(`select ${timeoutsOff}`);
    // Held until the transaction ends, so it works through a transaction-mode pooler.
    await connection.query("select pg_advisory_xact_lock(hashtextextended($1::text, 0))", [
      `transactional-inbox ${name}`,
    ]);
    // An upgrade may need a lock on more than the tables that it alters, while traffic waits for those.
    await connection.query(`select ${limitLockWaits(lockMs)}`);
    const place = await lookAt(connection, name);
    checkEncoding(place);
    if (!place.installed) refuseLoss(name, place, 1);
    // Not "if not exists": that asks for the right to create even if the thing is there.
    if (!place.schema) {
      advice = `Let the owner of the database run: npx --no-install inbox migrate${schemaFlag(name)} --role ${place.role}. Or let the owner grant the right to create schemas: grant create on database ${place.database} to ${place.role};`;
      await connection.query(`create schema ${schema}`);
    }
    advice = place.installed
      ? useAdvice(name, place)
      : `Run as the owner of the schema: grant usage, create on schema ${schema} to ${place.role};`;
    const installed = place.unconverted ? 0 : await checkedVersion(connection, name, place, release);
    if (place.installed) advice = ownerAdvice;
    const change =
      installed < release.schemaVersion
        ? await raiseVersion(connection, { ...attempt, ...options, place, installed })
        : { to: installed, applied: [] };
    await raiseIfInstalled(connection, schema);
    if (grants !== undefined) await connection.query(grants);
    const { command } = await connection.query("commit");
    if (command !== "COMMIT")
      throw new InboxError("commit-refused", `The migration of schema ${schema} was rolled back.`);
    return { from: place.unconverted ? 13 : installed, ...change };
  } catch (error) {
    connection.discard();
    throw explainRights(error, advice);
  } finally {
    connection.release();
  }
}

/** Returns the schema's version. Throws if this release cannot continue it. */
async function checkedVersion(
  connection: DriverConnection,
  name: string,
  place: Place,
  release: Release,
): Promise<number> {
  const schema = quoteSchema(name);
  const installed = place.installed
    ? await readInstalled(connection, schema, release)
    : { version: 0, needs: [] };
  refuseTooOld(name, installed, release);
  refuseLoss(name, place, Math.max(1, installed.version));
  if (installed.version === 0) await refuseEmptyVersions(connection, schema);
  return installed.version;
}

/** Runs what a schema of the version `installed` lacks. */
async function raiseVersion(
  connection: DriverConnection,
  given: Attempt & MigrateOptions & { readonly place: Place; readonly installed: number },
): Promise<Omit<MigrateResult, "from">> {
  const { release, place, installed } = given;
  const schema = quoteSchema(given.schema ?? "inbox");
  const run = async (...statements: readonly string[]): Promise<void> => {
    for (const statement of statements) await connection.query(nameSchema(statement, schema));
  };
  const isNew = installed === 0 && !place.unconverted;
  const missing = isNew ? [] : release.upgrades.filter(({ version }) => version > installed);
  // Only the previous release may be running. Stopping short of its version would leave it a schema without its functions.
  const mayStop = installed >= release.previous.schemaVersion;
  const isPart = given.isStepwise && missing.length > 1 && mayStop;
  const upgrades = isPart ? missing.slice(0, 1) : missing;
  const to = isPart ? upgrades[0]!.version : release.schemaVersion;
  const converting = place.unconverted ? conversion() : undefined;

  await run(noteRights(schema), keepPlacement);
  await convert(run, converting?.beforeTables, given);
  await run(...missingTables(release, to));
  await convert(run, converting?.afterTables, given);
  await lockTables(
    connection,
    [...new Set(upgrades.flatMap(alteredBy))].map((table) => `${schema}.${table}`),
    given.lockMs,
  );
  // The previous release's functions call those that such an upgrade drops, so it waits for the step that replaces them all.
  const dropsCalled = ({ name }: Upgrade): boolean => name === "inner-functions";
  const passed = release.upgrades.filter(
    ({ version }) => version > release.previous.schemaVersion && version <= installed,
  );
  if (!isPart) await run(...passed.filter(dropsCalled).flatMap(({ statements }) => statements));
  if (upgrades.length > 0 && !(isPart && upgrades.every(dropsCalled))) await run(missingUpgrades(upgrades));
  await convert(run, converting?.afterUpgrades, given);
  if (!isPart) await run(newFunctions(release));
  await run(noteVersions(release, to));
  if (isNew) return { to, applied: ["baseline"] };
  await run(carryRights(schema));
  const names = upgrades.map(({ name }) => name);
  return { to, applied: [...(converting ? ["conversion"] : []), ...names, ...(isPart ? [] : ["functions"])] };
}

/** After a move by logical replication, this also protects processes of earlier releases. */
async function raiseIfInstalled(connection: DriverConnection, schema: string): Promise<void> {
  const call = `${schema}.raise_sequences()`;
  const { rows } = await connection.query(
    "select 1 where has_function_privilege(to_regprocedure($1::text), 'execute')",
    [call],
  );
  if (rows.length > 0) await connection.query(`select ${call}`);
}

const ownerAdvice =
  "Migrate as the role that owns the tables and the functions. If several roles own them, give all to one: alter … owner to ROLE;";

/** Runs stages of the conversion. Throws `schema-outdated` if one of them refuses. */
async function convert(
  run: (sql: string) => Promise<void>,
  stages: readonly Stage[] | undefined,
  options: MigrateOptions,
): Promise<void> {
  for (const { doing, sql } of stages?.flatMap(partsOf) ?? []) {
    options.onProgress?.(doing);
    await run(sql).catch((cause: unknown) => {
      if (!hasCode(cause, "55000")) throw cause;
      const text = `Schema ${quoteSchema(options.schema ?? "inbox")} was not converted. ${(cause as Error).message}`;
      throw new InboxError("schema-outdated", text, { cause });
    });
  }
}

/** Creates or updates the inbox's tables through your own pool: a `pg` Pool or a `postgres` client. */
export async function migrate(pool: unknown, options: MigrateOptions = {}): Promise<MigrateResult> {
  checkOptions("migrate: ", options, {
    schema: anything,
    role: aText,
    connectTimeoutMs: aWholeNumber(1, 2_147_483_647),
    onProgress: aFunction,
  });
  return migrateSchema(driverFor(pool), options);
}

/** Resolves with the whole schema as one SQL script, for another migration tool. It skips what the database has. */
export async function printMigrations(options: ScriptOptions = {}): Promise<string> {
  return migrationScript(options);
}

// Twice as long as a transaction usually takes (maxTransactionMs). Where transactions always take longer, the migration has to wait longer.
const firstLockMs = 500;
const longestLockMs = 10_000;
/** Not the server's error: that is the same if someone cancels a statement, which must end the migration. */
const tablesInUse = new Error("Other transactions use the tables.");

/**
 * Waits until no transaction uses these tables, before the first upgrade. Claims that come in the meantime have to wait too, so it gives up after
 * `lockMs`, however many tables there are.
 */
async function lockTables(
  connection: DriverConnection,
  names: readonly string[],
  lockMs: number,
): Promise<void> {
  if (names.length === 0) return;
  const tables = names.join(", ");
  // Claims do not wait for this lock. It makes the server end an automatic vacuum, which takes a second.
  await connection.query(`lock table ${tables} in share update exclusive mode`);
  await connection.query(`set local statement_timeout = ${lockMs}`);
  await connection.query(`lock table ${tables} in access exclusive mode`).catch((error: unknown) => {
    throw hasCode(error, "57014") ? tablesInUse : error;
  });
  await connection.query("set local statement_timeout = 0");
}

/** An id that the database cannot hold could be neither applied nor quarantined, and would be delivered again and again. */
function checkEncoding({ database, encoding }: Place): void {
  if (encoding === "UTF8" || encoding === "SQL_ASCII") return;
  throw invalidOption(
    `The database ${database} has the encoding ${encoding}, which cannot hold every message id. Use a database with the encoding UTF8.`,
  );
}

/** New tables would lack the stored ids, so someone must decide. */
function refuseLoss(name: string, { absent }: Place, version: number): void {
  const loss = lossAmong(name, absent, tablesAt(version));
  if (loss !== undefined) throw loss;
}

/** Without its versions, nothing tells which upgrades the tables have. */
async function refuseEmptyVersions(connection: DriverConnection, schema: string): Promise<void> {
  const { rows } = await connection.query("select 1 where to_regclass($1::text) is not null", [
    `${schema}.message`,
  ]);
  if (rows.length === 0) return;
  throw new InboxError(
    "schema-missing",
    `Schema ${schema} has a table "message", but its table "migration" is empty, as after a schema-only dump or a truncate. ` +
      "Restore the rows of the inbox's tables. In a test database, drop the schema and migrate again.",
  );
}
