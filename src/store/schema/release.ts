import { sqlStatements } from "../../util/sql-text/lexer.ts";
import { thisVersion, type Versions } from "./check-schema.ts";
import type { SqlFiles } from "./read-sql.ts";
import { sqlFiles } from "./sql-files.ts";

/** The changes of existing tables and of their rows that one version of the schema has brought. */
export interface Upgrade {
  readonly version: number;
  readonly name: string;
  readonly statements: readonly string[];
}

/** A release of this package, and its schema. Statements name tables as in the default schema: `inbox.waiting`. */
export interface Release extends Versions {
  /** The oldest release whose processes can work with this schema. Older ones refuse to start. */
  readonly previous: Versions;
  /** The statements of tables.sql. */
  readonly baseline: readonly string[];
  readonly upgrades: readonly Upgrade[];
  /** One statement for each function. A function comes after those that it calls, because PostgreSQL checks some bodies at once. */
  readonly functions: readonly string[];
}

/** Returns this release. */
export function thisRelease(): Release {
  const files = sqlFiles();
  return {
    ...thisVersion,
    previous: { version: "0.13.0", schemaVersion: 74 },
    baseline: statementsOf(files["tables.sql"]!),
    upgrades: matching(files, /^upgrades\/(\d+)-(.+)\.sql$/).map(([text, version, name]) => ({
      version: Number(version),
      name: name!,
      statements: statementsOf(text),
    })),
    functions: calledFirst(
      new Map(matching(files, /^functions\/.*\b(\w+)\.sql$/).map(([text, name]) => [name!, text])),
    ),
  };
}

/** Returns the text of each file whose path matches, and the groups of that match. */
const matching = (files: SqlFiles, pattern: RegExp): readonly (readonly [string, ...string[]])[] =>
  Object.entries(files).flatMap(([path, text]) => {
    const groups = pattern.exec(path)?.slice(1);
    return groups === undefined ? [] : [[text, ...groups] as const];
  });

const statementsOf = (text: string): readonly string[] =>
  sqlStatements(text).map((tokens) =>
    text.slice(tokens[0]!.at, tokens.at(-1)!.at + tokens.at(-1)!.text.length),
  );

function calledFirst(texts: ReadonlyMap<string, string>): readonly string[] {
  const seen = new Set<string>();
  function withCalled(name: string): readonly string[] {
    const text = texts.get(name);
    if (text === undefined || seen.has(name)) return [];
    seen.add(name);
    const called = [...text.matchAll(/\binbox\.(\w+)\(/g)].flatMap(([, other]) => withCalled(other!));
    return [...called, ...statementsOf(text)];
  }
  return [...texts.keys()].flatMap(withCalled);
}
