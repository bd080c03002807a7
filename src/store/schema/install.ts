import { setTimeout as pause } from "node:timers/promises";
import { hasCode, InboxError, invalidOption } from "../../errors.ts";
import { driverFor } from "../drivers/detect.ts";
import type { Driver, DriverConnection } from "../drivers/driver.ts";
import { lookAt, readInstalled, refuseTooOld, useAdvice, type Place } from "./check-schema.ts";
import { keepPlacement, stepStatements } from "./citus.ts";
import { conversion, type Stage } from "./conversion/conversion.ts";
import { lossAmong, tablesAt } from "./lost-tables.ts";
import { limitLockWaits, migrationTable, noteStep, timeoutsOff } from "./migration-table.ts";
import { thisRelease, type Release } from "./release.ts";
import { carryRights, explainRights, grantRights, noteRights } from "./rights.ts";
import { quoteSchema, schemaFlag } from "./schema-name.ts";
import { migrationScript, type ScriptOptions } from "./script.ts";
import { aFunction, anything, aText, aWholeNumber, checkOptions } from "../../util/options/option-rules.ts";

/** Where to install, and for whom. */
export interface MigrateOptions {
  /** The schema that holds the inbox's tables: letters, digits and underscores. Default `inbox`. */
  readonly schema?: string | undefined;
  /** A role that may use the tables afterwards, but not change them. It gets the same privileges on tables that later releases add. */
  readonly role?: string | undefined;
  /** How long to wait for a connection, in milliseconds. Default 10,000. */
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
  /** The names of the steps that ran, in order. If the first is `conversion`, `from` is 13: versions began again after it. */
  readonly applied: readonly string[];
}

/**
 * Brings the schema to this release's version, in one transaction: all steps or none. Any number of processes may call it at once: one
 * works, the others wait and find nothing to do. If a table is in use it tries again, so that running processes go on in the meantime, and then
 * commits each step by itself. If there is nothing to do, it only needs the right to read. It leaves the schema of a later release as it is. Throws `schema-newer` if this
 * release is too old for it, `schema-missing` if installed tables are gone, and `rights-missing` with the grant to run.
 */
export async function migrateSchema(
  driver: Driver,
  options: MigrateOptions = {},
  release: Release = thisRelease,
): Promise<MigrateResult> {
  let done: MigrateResult | undefined;
  let mostSteps = Infinity;
  for (let lockMs = firstLockMs; ;) {
    try {
      const part = await migrateOnce(driver, options, { release, mostSteps, lockMs: Math.round(lockMs) });
      done = done?.applied.length
        ? { ...done, to: part.to, applied: [...done.applied, ...part.applied] }
        : part;
      if (done.to >= release.steps.length) return done;
      lockMs = firstLockMs;
      await pause(lockMs);
    } catch (error) {
      // A transaction was in the way, or this one lost a deadlock with it. Others go on before the next try.
      if (error !== tablesInUse && !hasCode(error, "40P01") && !hasCode(error, "55P03")) throw error;
      // Under load, the tables of all steps are never free at once: some transaction holds one while it waits for another.
      mostSteps = 1;
      await pause(4 * lockMs);
      lockMs = Math.min(lockMs * 1.1, longestLockMs);
    }
  }
}

async function migrateOnce(
  driver: Driver,
  options: MigrateOptions,
  {
    release,
    mostSteps,
    lockMs,
  }: { readonly release: Release; readonly mostSteps: number; readonly lockMs: number },
): Promise<MigrateResult> {
  const name = options.schema ?? "inbox";
  const schema = quoteSchema(name);
  const grants = options.role === undefined ? undefined : grantRights(schema, options.role);
  const connection = await driver.connect(options.connectTimeoutMs ?? 10_000);
  let advice = "";
  try {
    // Whatever the role's default is: what is read under the lock must be what is committed by then.
    await connection.query("begin isolation level read committed");
    await connection.query(timeoutsOff);
    // Held until the transaction ends, so it works through a transaction-mode pooler.
    await connection.query("select pg_advisory_xact_lock(hashtextextended($1::text, 0))", [
      `transactional-inbox ${name}`,
    ]);
    // A step may need a lock outside its `alters`, while traffic waits for those.
    await connection.query(`select ${limitLockWaits(lockMs)}`);
    const place = await lookAt(connection, name);
    checkEncoding(place);
    if (!place.installed) refuseLoss(name, place, 1);
    // Not "if not exists": that asks for the right to create even if the thing is there.
    if (!place.schema) {
      advice = `Let the owner of the database run: npx --no-install inbox migrate${schemaFlag(name)} --role ${place.role}. Or let the owner grant the right to create schemas: grant create on database ${place.database} to ${place.role};`;
      await connection.query(`create schema ${schema}`);
    }
    if (!place.installed) {
      advice = `Run as the owner of the schema: grant usage, create on schema ${schema} to ${place.role};`;
      await connection.query(migrationTable(schema));
    }
    const converting = place.unconverted ? conversion(schema) : undefined;
    await connection.query(noteRights(schema));
    if (converting !== undefined) {
      advice = ownerAdvice;
      await convert(connection, converting.beforeSteps, options);
      await connection.query(migrationTable(schema));
    }
    advice = useAdvice(name, place);
    const installed = await readInstalled(connection, schema, release);
    refuseTooOld(name, installed, release);
    if (!place.unconverted) refuseLoss(name, place, Math.max(1, installed.version));
    if (installed.version === 0 && !place.unconverted) await refuseEmptyVersions(connection, schema);
    // A new or converted schema is installed whole.
    const pending = release.steps.slice(
      installed.version,
      installed.version === 0 ? Infinity : installed.version + mostSteps,
    );
    if (place.installed) advice = ownerAdvice;
    await lockTables(
      connection,
      pending.flatMap(({ alters }) => alters.map((table) => `${schema}.${table}`)),
      lockMs,
    );
    if (pending.length > 0) await connection.query(keepPlacement(schema));
    for (const [i, step] of pending.entries()) {
      for (const statement of stepStatements(step, schema)) await connection.query(statement);
      await connection.query(noteStep(schema, installed.version + i + 1, step));
      if (converting !== undefined && i === 0) await convert(connection, converting.afterBaseline, options);
    }
    if (converting !== undefined) await convert(connection, converting.afterSteps, options);
    if (place.installed && pending.length > 0) await connection.query(carryRights(schema));
    await raiseIfInstalled(connection, schema);
    if (grants !== undefined) await connection.query(grants);
    const { command } = await connection.query("commit");
    if (command !== "COMMIT")
      throw new InboxError("commit-refused", `The migration of schema ${schema} was rolled back.`);
    return {
      from: place.unconverted ? 13 : installed.version,
      to: installed.version + pending.length,
      applied: [...(place.unconverted ? ["conversion"] : []), ...pending.map((step) => step.name)],
    };
  } catch (error) {
    connection.discard();
    throw explainRights(error, advice);
  } finally {
    connection.release();
  }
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

const ownerAdvice = "Migrate as the role that owns the tables.";

/** Runs stages of the conversion. Throws `schema-outdated` if one of them refuses. */
async function convert(
  connection: DriverConnection,
  stages: readonly Stage[],
  options: MigrateOptions,
): Promise<void> {
  for (const { doing, sql } of stages) {
    options.onProgress?.(doing);
    await connection.query(sql).catch((cause: unknown) => {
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

/** The whole schema as one SQL script, for people who use another migration tool. It skips steps that are installed. */
export async function printMigrations(options: ScriptOptions = {}): Promise<string> {
  return migrationScript(options);
}

// Twice as long as a transaction usually takes (maxTransactionMs). Where transactions always take longer, the migration has to wait longer.
const firstLockMs = 500;
const longestLockMs = 10_000;
/** Not the server's error: that is the same if someone cancels a step, which must end the migration. */
const tablesInUse = new Error("Other transactions use the tables.");

/**
 * Waits until no transaction uses these tables, before the first step. Claims that come in the meantime have to wait too, so it gives up after
 * `lockMs`, however many tables there are.
 */
async function lockTables(
  connection: DriverConnection,
  names: readonly string[],
  lockMs: number,
): Promise<void> {
  // One of the pending steps may create a table that a later one alters.
  const { rows } = await connection.query<{ tables: string | null }>(
    `select string_agg(name, ', ' order by n) as tables
       from unnest(array[${names.map((name) => `'${name}'`).join()}]::text[]) with ordinality as t (name, n)
      where to_regclass(name) is not null`,
  );
  const tables = rows[0]?.tables;
  if (!tables) return;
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

/** Without its versions, nothing tells which steps the tables have. */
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
