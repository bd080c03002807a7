// Builds the package into `dist/`, or into the folder that you name. Its code and its types are there once, for both `import` and `require`.
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { commonJsFiles } from "./build/common-js.ts";
import { declarationFiles } from "./build/declarations.ts";
import { buildModules } from "./build/modules.ts";

const root = resolve(import.meta.dirname, "..");
const dist = resolve(process.argv[2] ?? join(root, "dist"));

rmSync(dist, { recursive: true, force: true });
const modules = await buildModules(root);
write(modules.map(({ path, code }) => [path, code]));
write(commonJsFiles(modules));
buildTypes();

function buildTypes(): void {
  write(declarationFiles(root));
}

function write(files: Iterable<readonly [path: string, text: string]>): void {
  for (const [path, text] of files) {
    const target = join(dist, path);
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, text, { mode: text.startsWith("#!") ? 0o755 : 0o644 });
  }
}
