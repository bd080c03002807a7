import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import { entryPoints } from "../entry-points.ts";
import { usedDeclarations } from "./used-declarations.ts";

/**
 * The declaration files of `dist/`. They are CommonJS, because an ES module may import those, and not the other way round.
 * The declarations of the ES modules only point to them.
 */
export function declarationFiles(root: string): Map<string, string> {
  const all = mkdtempSync(join(tmpdir(), "inbox-types-"));
  const compiler = join(root, "node_modules/@typescript/native/bin/tsc");
  execFileSync(process.execPath, [compiler, "-p", "tsconfig.build.json", "--noCheck", "--outDir", all], {
    cwd: root,
    stdio: "inherit",
  });
  const stem = (source: string): string => source.replace(/^\.\/src\//, "").replace(/\.ts$/, "");
  const used = usedDeclarations(Object.values(entryPoints).map(stem), (file) =>
    readFileSync(join(all, `${file}.d.ts`), "utf8"),
  );
  rmSync(all, { recursive: true });
  const files = new Map([...used].map(([file, text]) => [`cjs/types/${file}.d.ts`, text]));
  for (const [file, text] of used) {
    if (!isTwice(file)) continue;
    const copy = text.replace(/(?<=")\.\.?\/[^"]+(?=")/g, (specifier) => {
      const target = posix.join(posix.dirname(file), specifier);
      return isTwice(target)
        ? specifier
        : posix.relative(posix.dirname(`types/${file}`), `cjs/types/${target}`);
    });
    files.set(`types/${file}.d.ts`, copy);
  }
  for (const [name, source] of Object.entries(entryPoints)) {
    const file = stem(source);
    files.set(`${name}.d.ts`, `export * from "./${isTwice(file) ? "" : "cjs/"}types/${file}.js";\n`);
    files.set(`cjs/${name}.d.ts`, `export * from "./types/${file}.js";\n`);
  }
  return files;
}

/** NestJS 12 has only ES modules. With `module: node16`, CommonJS declarations may not import it. */
const isTwice = (file: string): boolean => file === "nestjs" || file.startsWith("integrations/nestjs/");
