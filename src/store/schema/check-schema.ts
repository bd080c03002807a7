// Every store runs this check, so this file must not import the schema's SQL, which a service does not need.
import { InboxError } from "../../errors.ts";
import { citusColumn } from "../doctor/citus-placement.ts";
import type { DriverConnection } from "../drivers/driver.ts";
import { version } from "../version.ts";
import { absentTables, lossAmong, tablesAt, vitalTables } from "./lost-tables.ts";
import { needsConversion } from "./conversion/needs-conversion.ts";
import { explainRights } from "./rights.ts";
import { quoteSchema, schemaFlag } from "./schema-name.ts";

/** The version of a release, and that of its schema. */
export interface Versions {
  readonly version: string;
  readonly schemaVersion: number;
}

/** Those of this release. `npm run schema` raises the second. */
export const thisVersion: Versions = { version, schemaVersion: 93 };

/**
 * Throws unless this release can work with the schema: `schema-missing`, `schema-outdated` if it must be migrated, and
 * `schema-newer` if it needs a later release.
 */
export async function checkSchema(
  connection: DriverConnection,
  name: string,
  release: Versions = thisVersion,
): Promise<Place> {
  const schema = quoteSchema(name);
  const place = await lookAt(connection, name);
  const loss = place.unconverted || place.atWorker ? undefined : lossAmong(name, place.absent, vitalTables);
  if (loss !== undefined) throw loss;
  if (!place.installed) {
    throw new InboxError(
      "schema-missing",
      `Schema ${schema} holds no inbox. Run: npx --no-install inbox migrate${schemaFlag(name)}`,
    );
  }
  if (place.unconverted) {
    throw new InboxError(
      "schema-outdated",
      `Schema ${schema} is from an earlier release and must be converted. Do not use a new schema: old messages would be applied again. Stop the old processes. Run: npx --no-install inbox migrate${schemaFlag(name)}`,
    );
  }
  const installed = await readInstalled(connection, schema, release).catch((error: unknown) => {
    throw explainRights(error, useAdvice(name, place));
  });
  if (installed.version < release.schemaVersion) {
    throw new InboxError(
      "schema-outdated",
      `Schema ${schema} is at version ${installed.version}, this release needs ${release.schemaVersion}. Run: npx --no-install inbox migrate${schemaFlag(name)}`,
    );
  }
  refuseTooOld(name, installed, release);
  if (place.atWorker) {
    throw new InboxError(
      "schema-missing",
      `This server is a worker of Citus, and has only a part of schema ${schema}. Connect to the coordinator.`,
    );
  }
  return place;
}

/** Returns `schema-missing` if a schema that has passed `checkSchema` lacks any of these tables. Releases the connection. */
export async function findLoss(
  connection: DriverConnection,
  name: string,
  needed: readonly string[] = tablesAt(Infinity),
): Promise<InboxError | undefined> {
  try {
    return lossAmong(name, (await lookAt(connection, name)).absent, needed);
  } finally {
    connection.release();
  }
}

/** What the catalog says about a schema and its database. */
export interface Place {
  /** Quoted, as a grant takes them. */
  readonly role: string;
  readonly database: string;
  readonly encoding: string;
  readonly schema: boolean;
  readonly installed: boolean;
  readonly unconverted: boolean;
  /** The tables of this release that are not there, with commas between them. Empty if no inbox was ever installed. */
  readonly absent: string;
  readonly citus: boolean;
  /** Citus shows the tables on its workers too, but not the sequences, and each server has its own advisory locks. */
  readonly atWorker: boolean;
}

/** Reads the catalog only, which every role may. */
export async function lookAt(connection: DriverConnection, name: string): Promise<Place> {
  const { rows } = await connection.query<Place>(
    `select quote_ident(current_user) as role, quote_ident(current_database()) as database,
            current_setting('server_encoding') as encoding,
            exists (select from pg_namespace n where n.nspname = $1::text) as schema,
            exists (select from pg_class c join pg_namespace n on n.oid = c.relnamespace
                     where n.nspname = $1::text and c.relname = 'migration') as installed,
            ${needsConversion("$1::text")} as unconverted,
            array_to_string(${absentTables("$1::text")}, ',') as absent, ${citusColumn},
            coalesce(current_setting('citus.version', true), '') <> ''
              and not exists (select from pg_class c join pg_namespace n on n.oid = c.relnamespace
                               where n.nspname = $1::text and c.relname = 'position') as "atWorker"`,
    [name],
  );
  return rows[0]!;
}

/** Tells a role that lacks privileges how to get them. */
export const useAdvice = (name: string, { role }: Place): string =>
  `Run as the role that owns the tables: npx --no-install inbox migrate${schemaFlag(name)} --role ${role}`;

interface Installed {
  readonly version: number;
  /** The releases that the schema's later versions need. */
  readonly needs: readonly string[];
}

/** Reads the version of a schema that holds an inbox. */
export async function readInstalled(
  connection: DriverConnection,
  schema: string,
  { schemaVersion }: Versions,
): Promise<Installed> {
  const { rows } = await connection.query<{ version: number; oldest_release: string }>(
    `select version, oldest_release from ${schema}.migration order by version`,
  );
  return {
    version: Number(rows.at(-1)?.version ?? 0),
    needs: rows.filter(({ version }) => version > schemaVersion).map((row) => row.oldest_release),
  };
}

/** Throws `schema-newer` if the schema needs a later release. */
export function refuseTooOld(name: string, { version, needs }: Installed, release: Versions): void {
  const needed = needs.find((oldest) => isOlder(release.version, oldest));
  if (needed === undefined) return;
  throw new InboxError(
    "schema-newer",
    `Schema ${quoteSchema(name)} is at version ${version} and needs transactional-inbox ${needed} or later. This is ${release.version}.`,
  );
}

/** Whether a release is older than another one: "0.9.0" is older than "0.10.0". What follows a dash does not count. */
export function isOlder(release: string, other: string): boolean {
  const [own, others] = [numbersOf(release), numbersOf(other)];
  const at = own.findIndex((number, i) => number !== others[i]);
  return at >= 0 && own[at]! < (others[at] ?? 0);
}

const numbersOf = (release: string): readonly number[] =>
  (release.split("-")[0] ?? "").split(".").map(Number);
