import { dirname, resolve } from "node:path";
import {
  createFilesMatcher,
  createPathsMatcher,
  getTsconfig,
  parseTsconfig,
  type TsConfigResult,
} from "get-tsconfig";

/** Returns the nearest `tsconfig.json` of a file, or the project in its `references` that lists the file. */
export function tsconfigOf(file: string): TsConfigResult | undefined {
  try {
    const nearest = getTsconfig(dirname(file)) ?? undefined;
    for (const reference of nearest?.config.references ?? []) {
      const named = resolve(dirname(nearest!.path), reference.path);
      const path = named.endsWith(".json") ? named : resolve(named, "tsconfig.json");
      const project = { path, config: parseTsconfig(path) };
      if (createFilesMatcher(project)(file) !== undefined) return project;
    }
    // It throws for `paths` that are not valid.
    if (nearest !== undefined) createPathsMatcher(nearest);
    return nearest;
  } catch (error) {
    // A deployment often lacks the package that `extends` names, and most modules run without the settings.
    const reason = (error as Error).message;
    if (!warned.has(reason)) process.emitWarning(`${file} is loaded without its tsconfig.json: ${reason}`);
    warned.add(reason);
    return undefined;
  }
}

const warned = new Set<string>();

/** Returns a function that lists what an import may mean, by `paths` and `baseUrl`. The first that exists is right. */
export function meaningsIn(tsconfig: TsConfigResult | undefined): (specifier: string) => string[] {
  const match = tsconfig && createPathsMatcher(tsconfig);
  const base = tsconfig && resolve(dirname(tsconfig.path), tsconfig.config.compilerOptions?.baseUrl ?? ".");
  return (specifier) => {
    const paths = (match?.(specifier) ?? []).filter((path) => !/\.d\.[cm]?ts$/.test(path));
    // A file of the project that merely has the name of a package must not replace that package.
    const inBase = paths.filter((path) => resolve(path) === resolve(base!, specifier));
    const all = [...paths.filter((path) => !inBase.includes(path)), specifier, ...inBase];
    return all.flatMap((one) => (/\.jsx?$/.test(one) ? [one, one.replace(/\.jsx?$/, ".tsx")] : [one]));
  };
}
