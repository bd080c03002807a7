// The code blocks of docs/operations/adopting.md, and the examples that it links to, ready to run.
import { readFileSync } from "node:fs";
import { runInThisContext } from "node:vm";
import { transformSync } from "esbuild";
import { examplesOf } from "../support/run-example.ts";

export const page = "docs/operations/adopting.md";
const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const linked = read(page).match(/examples\/adopting\/[a-z-]+\.ts/g) ?? [];
export const recipes = [...examplesOf(page), ...linked.map(read)];

/** The SQL blocks in their order, for a pool whose search path has the inbox's schema. */
export const statements = [...read(page).matchAll(/^```sql\n([^]*?)^```/gm)].map(([, text = ""]) =>
  text.replace("inbox.", ""),
);

/** The block that exports `name`. */
export function recipeText(name: string): string {
  const text = recipes.find((one) => new RegExp(`^export (const|async function) ${name}\\b`, "m").test(one));
  if (text === undefined) throw new Error(`${page} has no block that exports ${name}.`);
  return text;
}

/** Runs a block with `imports` in place of its imports, and returns its export `name`. */
export function loadRecipe(name: string, imports: object = {}, text = recipeText(name)): unknown {
  const { code } = transformSync(text.replaceAll(/^import .*|^export /gm, ""), { loader: "ts" });
  const load: unknown = runInThisContext(
    `({ ${Object.keys(imports).join()} }) => { ${code} return ${name}; }`,
  );
  return (load as (given: object) => unknown)(imports);
}
