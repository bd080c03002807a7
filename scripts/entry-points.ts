import { readFileSync } from "node:fs";
import { basename, resolve } from "node:path";

const { compilerOptions } = JSON.parse(
  readFileSync(resolve(import.meta.dirname, "../tsconfig.json"), "utf8"),
) as { compilerOptions: { paths: Readonly<Record<string, readonly [string]>> } };

/** What users import, such as `kafka` for `transactional-inbox/kafka`, and its source file. `tsconfig.json` lists them. */
export const entryPoints: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(compilerOptions.paths).map(([name, [source]]) => [
    name === "transactional-inbox" ? "index" : basename(name),
    source,
  ]),
);

/**
 * The `exports` of `package.json`. Node takes the ES module for `import` and for `require`, so a process never holds two
 * copies. Jest and older bundlers do not know `module-sync`, and take the files of `build/common-js.ts`.
 */
export const packageExports: Readonly<Record<string, unknown>> = {
  ...Object.fromEntries(
    Object.keys(entryPoints).map((name) => [
      name === "index" ? "." : `./${name}`,
      {
        import: `./dist/${name}.js`,
        "module-sync": `./dist/${name}.js`,
        default: `./dist/cjs/${name}.js`,
      },
    ]),
  ),
  "./package.json": "./package.json",
};
