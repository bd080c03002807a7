import { readdirSync, readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { sqlStatements } from "../../src/util/sql-text/lexer.ts";

/** Where the files are, from the project's root. */
export const functionsPath = "src/store/schema/functions";

/** The file of one SQL function. */
export interface FunctionFile {
  readonly name: string;
  /** From the project's root. */
  readonly path: string;
  /** The lines before the statement, as one text. */
  readonly comment: string;
  /** `create or replace function …;` */
  readonly statement: string;
}

/** Reads the files of all functions. A function comes after those that it calls, because PostgreSQL checks some bodies at once. */
export function functionFiles(): readonly FunctionFile[] {
  const root = resolve(import.meta.dirname, "../..");
  const files = new Map<string, FunctionFile>();
  for (const below of readdirSync(join(root, functionsPath), { recursive: true, encoding: "utf8" }).sort()) {
    if (!below.endsWith(".sql")) continue;
    const path = join(functionsPath, below);
    const file = parseFunction(path, readFileSync(join(root, path), "utf8"));
    if (files.has(file.name))
      throw new Error(`${path} and ${files.get(file.name)!.path} have the same name.`);
    files.set(file.name, file);
  }
  return calledFirst(files);
}

/** Splits a file into its comment and its statement. Throws if it holds anything else. */
export function parseFunction(path: string, text: string): FunctionFile {
  const name = basename(path, ".sql");
  const [, remark = "", rest = ""] = /^((?:--.*\n)*)([^]*)$/.exec(text.replaceAll("\r\n", "\n"))!;
  const [start, statement] = [`create or replace function inbox.${name}(`, rest.trim()];
  const isOne = sqlStatements(statement).length === 1 && statement.endsWith(";");
  if (remark === "" || !statement.startsWith(start) || !isOne)
    throw new Error(`${path} must hold a comment, and then only the statement "${start}…) …;".`);
  return { name, path, comment: remark.replace(/^-- ?/gm, "").trim().replace(/\n+/g, " "), statement };
}

function calledFirst(files: ReadonlyMap<string, FunctionFile>): readonly FunctionFile[] {
  const seen = new Set<FunctionFile>();
  const withCalled = (file: FunctionFile | undefined): readonly FunctionFile[] => {
    if (file === undefined || seen.has(file)) return [];
    seen.add(file);
    const calls = [...file.statement.matchAll(/\binbox\.(\w+)\(/g)];
    return [...calls.flatMap(([, name]) => withCalled(files.get(name!))), file];
  };
  return [...files.values()].flatMap(withCalled);
}
