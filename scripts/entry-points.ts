import { readFileSync } from "node:fs";
import { basename, resolve } from "node:path";

/** Returns the entry points of the checkout in this folder. Its `tsconfig.json` lists them. */
export function entryPointsIn(folder: string): Readonly<Record<string, string>> {
  const { compilerOptions } = JSON.parse(readFileSync(resolve(folder, "tsconfig.json"), "utf8")) as {
    compilerOptions: { paths: Readonly<Record<string, readonly [string]>> };
  };
  return Object.fromEntries(
    Object.entries(compilerOptions.paths).map(([name, [source]]) => [
      name === "transactional-inbox" ? "index" : basename(name),
      source,
    ]),
  );
}

/** What users import, such as `kafka` for `transactional-inbox/kafka`, and its source file. */
export const entryPoints: Readonly<Record<string, string>> = entryPointsIn(
  resolve(import.meta.dirname, ".."),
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
