import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type pg from "pg";

const folder = resolve(import.meta.dirname, "../../../src/store");
const inserted = /\$\{(?:[^{}`]|`[^`]*`)*\}/;
const literal = new RegExp(`"[^"\\n]*"|\`(?:[^\`$]|\\$(?!\\{)|${inserted.source})*\``, "g");

/** Of each statement that a file of src/store holds, the longest part without a variable. */
export const statementsInStore = (): readonly string[] => statementsByFile().map(({ part }) => part);

/** The same, each with the path of its file in src/store. */
export function statementsByFile(): readonly { readonly path: string; readonly part: string }[] {
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) =>
    /^(?!many-schemas|schema).*\.ts$/.test(path),
  );
  return files.flatMap((path) => {
    const code = readFileSync(join(folder, path), "utf8").replace(/\/\*\*.*?\*\//gs, "");
    const statements = (code.match(literal) ?? []).filter((text) => /(?<![-\w])inbox\.\w/.test(text));
    return statements.map((text) => {
      const parts = text.slice(1, -1).split(inserted);
      return { path, part: parts.sort((a, b) => b.length - a.length)[0]!.trim() };
    });
  });
}

/** Where functions of the schema send statements about its tables: `claim 12`. */
export async function statementsInFunctions(
  pool: pg.Pool,
  schema: string,
): Promise<readonly { readonly at: string; readonly text: string }[]> {
  const { rows } = await pool.query<{ name: string; body: string }>(
    `select p.proname as name, p.prosrc as body from pg_proc p join pg_language l on l.oid = p.prolang
      where p.pronamespace = $1::regnamespace and l.lanname = 'plpgsql' order by 1`,
    [schema],
  );
  return rows.flatMap(({ name, body }) => {
    const lines = body.split("\n");
    return lines.flatMap((_, index) => {
      const before = lines.slice(0, index).findLast((one) => !/^\s*(?:--.*)?$/.test(one)) ?? "begin";
      const begins = /(?:;|\b(?:begin|then|else|loop))\s*$/.test(before);
      const text = lines.slice(index).join("\n").split(";")[0]!.trim();
      const sends = /^(?:with|select|insert|update|delete|perform from|return query)\b/.test(text);
      return begins && sends && text.includes(`${schema}"`) ? [{ at: `${name} ${index + 1}`, text }] : [];
    });
  });
}
